# Kubeconfigs that kubectl and Evenkeel are both given. `is` is the user that the server must see; `refused` is a part of
# Evenkeel's error where kubectl fails too. `files` are further kubeconfigs beside config/main.
# 127.1 resolves to the loopback, but neither program takes it for that when it chooses a proxy.
token: {is: benchmark}
token file: {user: {tokenFile: robot.token}, is: robot}
token file before token: {user: {token: $ADMIN, tokenFile: robot.token}, is: robot}
certificate files: {user: {client-certificate: ann.crt, client-key: ann.key}, is: ann}
certificate data and key file: {user: {client-certificate-data: $CERTIFICATE, client-key: ann.key}, is: ann}
impersonation: {user: {token: $ADMIN, as: viewer}, is: viewer}
full impersonation:
  user:
    token: $ADMIN
    as: Zoë 李
    as-uid: "42"
    as-groups: [one, "cn=two,ou=teams"]
    as-user-extra: {example.org/scopes: [a, b]}
  is: Zoë 李
exec token with relative paths:
  user:
    exec: &exec
      apiVersion: client.authentication.k8s.io/v1
      command: ./print
      args: [config/token.json]
      env: null
      interactiveMode: Never
  is: benchmark
exec certificate:
  user: {exec: {apiVersion: client.authentication.k8s.io/v1, command: sh, args: [-c, cat $$FILE], interactiveMode: IfAvailable,
                env: [{name: FILE, value: config/certificate.json}]}}
  is: ann
exec plugin that is found in the caller's PATH, not in its own:
  user: {exec: {<<: *exec, command: cat, env: [{name: PATH, value: /nowhere}]}}
  is: benchmark
exec plugin that prints YAML:
  user:
    exec:
      <<: *exec
      command: printf
      args: ['apiVersion: client.authentication.k8s.io/v1\nkind: ExecCredential\nstatus:\n  token: %s\n', $ROBOT]
  is: robot
exec with impersonation: {user: {exec: *exec, as: viewer}, is: viewer}
token before exec: {user: {exec: *exec, token: $ROBOT}, is: robot}
certificate before exec: {user: {exec: *exec, client-certificate: ann.crt, client-key: ann.key}, is: ann}
oidc: {user: {auth-provider: {name: oidc, config: {id-token: $ROBOT, client-id: c, idp-issuer-url: "https://127.0.0.1:1"}}}, is: robot}
proxy of the environment without a scheme, and a server name:
  {cluster: &far {server: "https://127.1:$PORT", tls-server-name: kubernetes.default}, is: benchmark, proxied: true,
   env: {HTTPS_PROXY: "bob:hunter2@$HTTP"}}
insecure: {cluster: {certificate-authority: null, insecure-skip-tls-verify: true, disable-compression: true}, is: benchmark}

empty and missing files: {env: {KUBECONFIG: ":missing:empty:config/main:"}, files: {empty: null}, is: benchmark}
first user wins, with its own folder:
  env: {KUBECONFIG: "other:config/main"}
  files: {other: &other {current-context: "", users: [{name: test, user: {tokenFile: config/robot.token}}]}}
  is: robot
later user loses: {env: {KUBECONFIG: "config/main:other"}, files: {other: *other}, is: benchmark}
first current context wins:
  env: {KUBECONFIG: "other:config/main"}
  files:
    other:
      current-context: weak
      contexts: [{name: weak, context: {cluster: test, user: weak}}]
      users: [{name: weak, user: {token: $ROBOT}}]
  is: robot

http proxy: {cluster: {proxy-url: "http://bob:hunter%32@$HTTP"}, env: {NO_PROXY: "*"}, is: benchmark, proxied: true}
https proxy: {cluster: {proxy-url: "https://bob:hunter2@$TLS"}, is: benchmark, proxied: true}
socks proxy: {cluster: {proxy-url: "socks5://bob:hunter%402@$SOCKS"}, user: {token: $ADMIN, as: viewer}, is: viewer, proxied: true}
socks proxy of the environment: {cluster: *far, env: {https_proxy: "socks5://bob:hunter%402@$SOCKS"}, is: benchmark, proxied: true}
loopback is not proxied: {env: {HTTPS_PROXY: "127.0.0.1:1", HTTP_PROXY: "127.0.0.1:1", ALL_PROXY: "127.0.0.1:1"}, is: benchmark}

wrong token: {user: {token: hunter2}, refused: "401"}
forbidden impersonation: {user: {token: $ROBOT, as: benchmark}, refused: cannot impersonate}
login in the URL before token: {cluster: {server: "https://bob:hunter2@127.0.0.1:$PORT"}, refused: "system:anonymous"}
groups without a user: {user: {token: $ADMIN, as-groups: [one]}, refused: need `as`}
token and password: {user: {token: $ADMIN, username: bob, password: hunter2}, refused: exclude each other}
certificate without key: {user: {token: $ADMIN, client-certificate: ann.crt}, refused: client key}
insecure with an authority: {cluster: {insecure-skip-tls-verify: true}, refused: exclude each other}
wrong server name: {cluster: {tls-server-name: other.example}, refused: other.example}
unknown authority: {cluster: {certificate-authority: ann.crt}, refused: certificate verify failed}
removed auth provider: {user: {auth-provider: {name: gcp}}, refused: exec plugin}
missing plugin: {user: {exec: {<<: *exec, command: no-such-plugin, installHint: "Run:\n  brew install it"}}, refused: "Run: brew install it"}
plugin of another version: {user: {exec: {<<: *exec, apiVersion: client.authentication.k8s.io/v1beta1}}, refused: apiVersion}
plugin without a terminal: {user: {exec: {<<: *exec, interactiveMode: Always}}, refused: no terminal}
wrong proxy password: {cluster: {proxy-url: "http://bob:hunter3@$HTTP"}, refused: user and password}
wrong socks password: {cluster: {proxy-url: "socks5://bob:hunter3@$SOCKS"}, refused: user and password}
dead proxy: {cluster: {proxy-url: "http://bob:hunter2@127.0.0.1:1"}, refused: "proxy http://127.0.0.1:1 can't be reached"}
unknown proxy scheme: {cluster: {proxy-url: "ftp://bob:hunter2@127.0.0.1:1"}, refused: proxy-url}
