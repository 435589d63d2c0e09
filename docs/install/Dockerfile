# An image with `konor`. Use it for central, for agents, or as a base image for `konor run`. Build it in a clone:
#   npm pack && docker build --tag konorkestra:0.10.0 --file docs/install/Dockerfile .
FROM node:26-slim

# Git sources need Git, SSH, and the public CAs for HTTPS.
RUN apt-get update && apt-get install --yes --no-install-recommends ca-certificates git openssh-client \
 && rm -rf /var/lib/apt/lists/*

# Use the full file name, because the build context may also contain packages of older versions.
ARG PACKAGE=konorkestra-0.10.0.tgz
COPY ${PACKAGE} /opt/konorkestra.tgz
RUN npm install --global --no-audit --no-fund /opt/konorkestra.tgz \
 && npm cache clean --force && rm /opt/konorkestra.tgz \
 && mkdir -p /data /run/konor && chown node:node /data /run/konor

# The data and the agent's socket must outlive the container. Mount a volume for each.
ENV KONOR_DATA=/data KONOR_SOCKET=/run/konor/konor.sock
USER node
WORKDIR /data
VOLUME /data
ENTRYPOINT ["konor"]
CMD ["up"]
