# Copy this file to central's machine, and add the secrets only there.
chat: # every alert, including those of staging
  type: slack
  url: https://hooks.slack.com/services/T000/B000/XXXX
on-call: # only pages about production, and about central itself
  type: pagerduty
  routingKey: 0123456789abcdef0123456789abcdef
  severity: critical
  groups: [shop-prod]
