environments:
  staging: {chart: chart, namespace: shop}
probes:
  shop/web: [{path: /hostname}]
