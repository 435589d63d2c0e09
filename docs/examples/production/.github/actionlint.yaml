self-hosted-runner:
  labels: [konor-diff, konor-apply, konor-wait]
