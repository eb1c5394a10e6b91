# In your .pre-commit-config.yaml, with the directories that belong together:
#
#   - repo: https://HOST/evenkeel
#     rev: VERSION
#     hooks: [{id: evenkeel, args: [--manifests=deploy/]}]
- id: evenkeel
  name: high-availability audit
  description: Audits Kubernetes manifests for high availability
  entry: evenkeel audit
  language: python
  pass_filenames: false # a Deployment is checked together with its Service and PodDisruptionBudget
  types: [yaml]
