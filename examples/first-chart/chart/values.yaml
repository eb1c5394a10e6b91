readinessProbe:
  exec: {command: [sh, -c, "exit 0"]}
