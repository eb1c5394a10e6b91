# The tests install these workloads themselves, so a fault may erase what they hold.
disruption:
  disposable_data: ["example-*/*"]
