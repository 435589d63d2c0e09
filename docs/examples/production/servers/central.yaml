# /etc/konor/konor.yaml on central
up:
  http: 0.0.0.0:7600
  link: 0.0.0.0:7601
  gossip: 0.0.0.0:7602
  advertise: konor.example:7601 # a stable name, because join tokens contain it
  public-url: https://konor.example:7600
  tls-cert: /etc/konor/cert.pem
  tls-key: /etc/konor/key.pem
  operators: platform # this team replaces the root key
  audit-log: /var/lib/konor/audit.jsonl
  alert-receivers: /etc/konor/receivers.yaml # contains secrets, so it is not in Git
  keep-history: 400d
  label: production=crimson
