# An image with one broker. It has the tools and start scripts that users of other Kafka images call (deploy/docker/install.sh).
#   docker build -t kafka-lite-cluster . && docker run -p 127.0.0.1:9092:9092 -e KAFKA_LITE_INSECURE=true -e KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://localhost:9092 kafka-lite-cluster
# Configure it with KAFKA_ variables, as in Apache Kafka's image; see docs/operating/deployment.md.

FROM node:26-bookworm-slim AS build
WORKDIR /build
COPY package.json package-lock.json ./
RUN npm ci --no-audit --no-fund
COPY . .
RUN npm run prepack

# The same base as above, so that the native modules fit its C library.
FROM node:26-bookworm-slim
# Start scripts, health checks and probes for other Kafka images call bash, nc, curl, wget, ps, pgrep and netstat.
RUN apt-get update && apt-get install -y --no-install-recommends netcat-openbsd curl wget procps net-tools tini && rm -rf /var/lib/apt/lists/*
# The broker needs neither npm nor yarn.
RUN rm -rf /usr/local/lib/node_modules /opt/yarn* /usr/local/bin/npm /usr/local/bin/npx /usr/local/bin/yarn*
COPY --from=build /build/node_modules/@node-rs /opt/kafka-lite-cluster/node_modules/@node-rs
COPY --from=build /build/node_modules/@koromix /opt/kafka-lite-cluster/node_modules/@koromix
COPY --from=build /build/dist /opt/kafka-lite-cluster/dist
COPY --from=build /build/deploy/docker /opt/kafka-lite-cluster/docker
COPY --from=build /build/package.json /build/LICENSE /build/NOTICE /build/kafka-lite-cluster /opt/kafka-lite-cluster/
RUN /opt/kafka-lite-cluster/docker/install.sh
ENV NODE_ENV=production
# The broker then fills in defaults for its id, listeners and data directory. A Kafka setting here would override the user's.
ENV KAFKA_LITE_CONTAINER=true
USER node
WORKDIR /home/node
# Compose keeps an anonymous volume only if the new image declares its path too. The other paths are those of the images of Apache Kafka,
# Confluent and wurstmeister. src/products/container/data-directory.ts has the same list.
VOLUME /data /var/lib/kafka/data /kafka
EXPOSE 9092
STOPSIGNAL SIGTERM
# Declare no health check, like the other Kafka images. Swarm resolves only the names of healthy services, so a quorum would never form.
# Linux drops the signals that process 1 does not handle, so a broker in that place would miss an early `docker stop`.
ENTRYPOINT ["tini", "-s", "--", "/opt/kafka-lite-cluster/docker/entrypoint.sh"]
CMD ["broker"]
