# Production values for the chart in docs/install/helm/konorkestra. README.md explains the two Secrets.
central:
  tlsSecret: konor-tls
  receiversSecret: konor-receivers
  settings:
    operators: platform # this team replaces the root key
    audit-log: /data/audit.jsonl # outside the data directory, so that the path also exists after a restore
    keep-history: 400d
    alert-backup-age: 36h
    label: production=crimson
  # For up to 180 groups. See "The heap" in docs/guides/operate/sizing.md.
  resources: { requests: { cpu: 250m, memory: 1Gi }, limits: { memory: 1Gi } }

backup:
  # Holds 15 daily copies of the journal. Set a class that does not fail together with central's volume.
  storage: { size: 10Gi, className: '' }
  resources: { requests: { cpu: 100m, memory: 256Mi }, limits: { memory: 1Gi } }
