# /etc/konor/konor.yaml on each node. The join token has central's address, the group and the zone.
agent:
  metrics: 0.0.0.0:7603 # needs no API key, so let only Prometheus reach this port
