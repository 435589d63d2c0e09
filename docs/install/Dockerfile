# An image with `konor`, for a central, for agents, and as the base of programs that `konor run` starts. In a clone:
#   npm pack && docker build --tag konorkestra:0.3.0 --file docs/install/Dockerfile .
FROM node:22-slim

# By its whole name: the files of older versions may lie beside it.
ARG PACKAGE=konorkestra-0.3.0.tgz
COPY ${PACKAGE} /opt/konorkestra.tgz
RUN npm install --global --no-audit --no-fund /opt/konorkestra.tgz \
 && npm cache clean --force && rm /opt/konorkestra.tgz \
 && mkdir -p /data /run/konor && chown node:node /data /run/konor

# Data and the socket of the agent are what outlives a container: volumes of their own.
ENV KONOR_DATA=/data KONOR_SOCKET=/run/konor/konor.sock
USER node
WORKDIR /data
VOLUME /data
ENTRYPOINT ["konor"]
CMD ["up"]
