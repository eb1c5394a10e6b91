cases:
  passes-in-use:
    waivers:
    - control: APP-12
      selector: {kind: Deployment, namespace: shop, name: web*}
      justification: old
      owner: shop team
      expires: 2999-12-31
      number: 1
    found: {APP-12: Deployment shop/web-2}

  fails-expired:
    waivers:
    - control: APP-12
      selector: {kind: Deployment, namespace: shop, name: web*}
      justification: old
      owner: shop team
      expires: 2025-12-31
      number: 1
    found: {APP-12: Deployment shop/web-2}
    finds: waiver 1 of APP-12 expires

  fails-nothing-left-to-waive:
    waivers:
    - control: APP-12
      selector: {kind: Deployment, namespace: shop, name: web*}
      justification: old
      owner: shop team
      expires: 2999-12-31
      number: 1
    found: {APP-12: Deployment shop/api}
    finds: waiver 1 of APP-12 selector
