FROM node:26-alpine
COPY --from=konorkestra-agent:0.10.0 /usr/bin/konor /usr/bin/
COPY --from=konorkestra-agent:0.10.0 /usr/lib/konor-lib /usr/lib/konor-lib
RUN mkdir /data && chown 1000:1000 /data
ENV KONOR_DATA=/data
USER 1000:1000
WORKDIR /app
COPY shop .
ENTRYPOINT ["konor", "run", "--join", "--port", "3000", "--"]
CMD ["./shop"]
