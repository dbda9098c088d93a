flags:
  new-checkout:
    state: ENABLED
    variants: {"on": true, "off": false}
    defaultVariant: "off"
    targeting:
      if: [{$ref: staff}, "on", null]
$evaluators:
  staff:
    ends_with: [{var: email}, "@acme.example"]
