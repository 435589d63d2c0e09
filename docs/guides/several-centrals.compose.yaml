# Three centrals and three NATS servers on one machine, for testing failover. Run in a clone:
#
#   npm pack                       # creates the package for the image
#   docker compose --file docs/guides/several-centrals.compose.yaml up --build --detach
#   docker compose --file docs/guides/several-centrals.compose.yaml exec konor-1 konor centrals
#
# This file uses no TLS and no NATS credentials. For production, see docs/guides/operate/high-availability.md.
name: konor

x-nats: &nats
  image: nats:2.15.3
  command: [--config, /etc/nats/nats.conf]
  configs: [{ source: nats, target: /etc/nats/nats.conf }]
  restart: always

x-konor: &konor
  image: konorkestra-several
  command: [konor, up, --config, /etc/konor/konor.yaml]
  configs: [{ source: konor, target: /etc/konor/konor.yaml }]
  depends_on:
    cluster-key: { condition: service_completed_successfully }
  restart: always

services:
  nats-1: { <<: *nats, environment: { SERVER: nats-1 }, volumes: ['nats-1:/data'] }
  nats-2: { <<: *nats, environment: { SERVER: nats-2 }, volumes: ['nats-2:/data'] }
  nats-3: { <<: *nats, environment: { SERVER: nats-3 }, volumes: ['nats-3:/data'] }

  # Creates the cluster key at the first start. All three centrals share it.
  cluster-key:
    image: konorkestra-several
    build:
      context: ../..
      dockerfile_inline: |
        FROM node:26-slim
        COPY konorkestra-0.10.0.tgz /konorkestra.tgz
        RUN npm install --global /konorkestra.tgz
    command: [sh, -c, 'test -e /key/cluster.key || konor cluster-key /key/cluster.key']
    volumes: ['key:/key']

  konor-1:
    <<: *konor
    environment: { KONOR_ADVERTISE: 'konor-1:7601' }
    volumes: ['key:/key:ro', 'konor-1:/var/lib/konor']
    ports: ['127.0.0.1:7600:7600']
  konor-2:
    <<: *konor
    environment: { KONOR_ADVERTISE: 'konor-2:7601' }
    volumes: ['key:/key:ro', 'konor-2:/var/lib/konor']
    ports: ['127.0.0.1:7610:7600']
  konor-3:
    <<: *konor
    environment: { KONOR_ADVERTISE: 'konor-3:7601' }
    volumes: ['key:/key:ro', 'konor-3:/var/lib/konor']
    ports: ['127.0.0.1:7620:7600']

configs:
  nats:
    content: |
      server_name: $$SERVER
      listen: 0.0.0.0:4222
      jetstream { store_dir: /data, sync_interval: always }
      cluster {
        name: konor
        listen: 0.0.0.0:6222
        routes: [nats-route://nats-1:6222, nats-route://nats-2:6222, nats-route://nats-3:6222]
      }
  konor:
    content: |
      up:
        journal: nats://nats-1:4222,nats://nats-2:4222,nats://nats-3:4222
        cluster-key: /key/cluster.key
        http: 0.0.0.0:7600
        insecure-http: true
        link: 0.0.0.0:7601
        gossip: 0.0.0.0:7602

volumes: { key, nats-1, nats-2, nats-3, konor-1, konor-2, konor-3 }
