# Central, one agent, and a sample application. The agent needs a join token for its first start.
# For the steps, see "Containers" in docs/guides/operate/install.md.
services:
  central:
    image: konorkestra:0.10.0
    command:
      - up
      - --http=0.0.0.0:7600
      - --insecure-http # the API is published on loopback only: see `ports`
      - --link=0.0.0.0:7601
      - --gossip=0.0.0.0:7602
      - --advertise=central:7601
    ports: ['127.0.0.1:7600:7600']
    volumes: ['central:/data']
    healthcheck:
      test:
        [
          CMD,
          node,
          -e,
          'fetch("http://127.0.0.1:7600/health/ready").then(({ ok }) => process.exit(ok ? 0 : 1))',
        ]
      interval: 5s
    restart: unless-stopped
    stop_grace_period: 60s

  agent:
    image: konorkestra:0.10.0
    command: [agent, --name=node-1, --token-file=/join/token]
    volumes: ['agent:/data', 'socket:/run/konor', './join:/join:ro']
    restart: unless-stopped

  shop:
    image: konorkestra:0.10.0
    command:
      [run, --group=shop, --, node, -e, 'console.log(process.env.GREETING); setInterval(() => {}, 1000)']
    volumes: ['socket:/run/konor']
    restart: unless-stopped

volumes:
  central:
  agent:
  socket:
