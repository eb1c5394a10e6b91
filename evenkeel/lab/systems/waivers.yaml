# Where the manifests in this folder deviate from the controls, and why.
waivers:
  - control: APP-28
    selector: {kind: Deployment}
    justification: >-
      HAProxy's image is assembled from the distribution's package, so its version is whatever the distribution has.
    owner: evenkeel
    expires: 2030-01-01
  - control: APP-01
    selector: {kind: Deployment, name: local-path-provisioner}
    justification: >-
      It has no leader election, so two of them would both make each volume. Volumes in use do not need it.
    owner: evenkeel
    expires: 2030-01-01
