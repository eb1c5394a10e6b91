readinessProbe:
  exec: {command: ["true"]}
