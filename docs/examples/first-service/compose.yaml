services:
  shop:
    build: .
    environment:
      KONOR_TOKEN: ${KONOR_TOKEN:?pass the token of this environment}
    ports: ['3000:3000']
    volumes: ['konor:/data'] # with its last values, the shop starts while central is down
    restart: unless-stopped
    stop_grace_period: 30s

volumes:
  konor:
