title: OpenLDAP
names: [openldap]
examples:
  matches: [openldap]
  does_not_match: [openldap-exporter]
