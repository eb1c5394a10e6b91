objects:
- apiVersion: evenkeel.dev/v1
  kind: Evidence
  metadata: {name: anonymous}
  data:
    {/api/v1/namespaces: 403, /api/v1/secrets: 403, /healthz: 200}

cases:
  passes-forbidden: {}

  passes-unauthorized:
    change:
      Evidence anonymous data[/api/v1/namespaces]: 401

  fails-namespaces:
    change:
      Evidence anonymous data[/api/v1/namespaces]: 200
    finds: API server /api/v1/namespaces 200

  fails-metrics:
    change:
      Evidence anonymous data[/api/v1/secrets]: {status: 200, shows: metrics}
    finds: API server /api/v1/secrets metrics

  # An error is neither data nor a refusal
  unknown-server-error:
    change:
      Evidence anonymous data[/api/v1/namespaces]: 500

  # An API server has namespaces, so a 404 comes from a proxy in front of it
  unknown-path-that-is-not-there:
    change:
      Evidence anonymous data[/api/v1/namespaces]: {status: 404}

  # A load balancer's page, or a login form
  unknown-page-of-something-else:
    change:
      Evidence anonymous data[/api/v1/namespaces]: {status: 200}

  unknown-proxy:
    change:
      Evidence anonymous data: {unreadable: behind a proxy}
