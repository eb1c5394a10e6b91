# Shows what a merge request makes worse, keeps the report as an artifact, and audits your cluster on a schedule.
# A merge request can edit .gitlab-ci.yml. Keep the pipeline's configuration in another project, or give it a code owner.
#
#   include: {remote: "https://HOST/evenkeel/deploy/ci/gitlab.yml"}
#   variables: {EVENKEEL_MANIFESTS: deploy/, EVENKEEL_PACKAGE: "https://HOST/evenkeel/archive/COMMIT.tar.gz"}
#
# Evenkeel is not on PyPI: EVENKEEL_PACKAGE is the URL or absolute path of its wheel or source archive.
# For the nightly job, create a pipeline schedule and a protected variable EVENKEEL_KUBECONFIG of type File.
.evenkeel:
  image: python:3.15-slim
  variables:
    EVENKEEL_RUNS: $CI_PROJECT_DIR/evenkeel
  before_script:
    # Install from outside the checkout, and keep no cache in it: a merge request could plant a package there.
    - (cd / && pip install --quiet "${EVENKEEL_PACKAGE:?set it to the URL or path of a wheel or source archive of Evenkeel}")
  artifacts:
    when: always
    expire_in: 30 days

evenkeel:
  extends: .evenkeel
  image: python:3.15 # has Git
  variables:
    GIT_DEPTH: "0" # the history, for the merge base
  rules:
    - if: $CI_PIPELINE_SOURCE == "merge_request_event"
  script:
    # Fetch Helm and Kustomize, which are pinned by their hashes.
    - (cd / && evenkeel --install-renderers)
    # The policy and the baseline are those of the target branch as it is now, not as it was at the branch point.
    - git fetch --quiet --no-recurse-submodules origin "refs/heads/$CI_MERGE_REQUEST_TARGET_BRANCH_NAME"
    # Write outside the checkout, where a report would be audited and a link could redirect it.
    - reports=$(mktemp -d)
    # The default path is here, because a variable of the job would override that of your pipeline.
    - code=0; evenkeel audit "${EVENKEEL_MANIFESTS:-.}" --base=FETCH_HEAD --run-dir="$reports/evenkeel" --output=gitlab > "$reports/codequality.json" || code=$?
    - rm -rf evenkeel codequality.json && mv "$reports"/* .
    # Print the summary, then exit with the audit's exit code.
    - if [ -f evenkeel/changes.md ]; then cat evenkeel/changes.md; fi
    - exit $code
  artifacts:
    paths: [evenkeel]
    reports: {codequality: codequality.json}

evenkeel-nightly:
  extends: .evenkeel
  rules:
    - if: $CI_PIPELINE_SOURCE == "schedule"
  timeout: 1h
  resource_group: evenkeel # nightly runs never overlap
  script:
    - evenkeel run --cluster=kubeconfig --kubeconfig="$EVENKEEL_KUBECONFIG"
  after_script:
    # Roll back what a cancelled or killed run has left.
    - evenkeel cluster heal --cluster=kubeconfig --kubeconfig="$EVENKEEL_KUBECONFIG"
  artifacts:
    paths: [evenkeel]
    reports: {junit: evenkeel/latest/junit.xml}
