# An image with one broker. It contains only Node.js and the bundle.
#   docker build -t kafka-lite-cluster . && docker run -p 127.0.0.1:9092:9092 -e KAFKA_LITE_INSECURE=true -e KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://localhost:9092 kafka-lite-cluster
# Configure it with KAFKA_ variables, as in Apache Kafka's image; see docs/operating/deployment.md.

FROM node:24-slim AS build
WORKDIR /build
COPY package.json package-lock.json ./
RUN npm ci --no-audit --no-fund
COPY . .
RUN npm run prepack

FROM node:24-alpine
# The broker needs neither npm nor yarn.
RUN rm -rf /usr/local/lib/node_modules /opt/yarn* /usr/local/bin/npm /usr/local/bin/npx /usr/local/bin/yarn*
COPY --from=build /build/dist /opt/kafka-lite-cluster/dist
COPY --from=build /build/package.json /build/LICENSE /build/kafka-lite-cluster /build/deploy/docker/healthcheck.js /opt/kafka-lite-cluster/
RUN ln -s /opt/kafka-lite-cluster/kafka-lite-cluster /usr/local/bin/kafka-lite-cluster
RUN mkdir -p /data && chown node:node /data
ENV NODE_ENV=production
# The broker then fills in defaults for its id, listeners and data directory. A Kafka setting here would override the user's.
ENV KAFKA_LITE_CONTAINER=true
USER node
WORKDIR /data
VOLUME /data
EXPOSE 9092
STOPSIGNAL SIGTERM
HEALTHCHECK --interval=5s --timeout=3s --start-period=30s --retries=3 CMD ["node", "/opt/kafka-lite-cluster/healthcheck.js"]
ENTRYPOINT ["kafka-lite-cluster"]
CMD ["broker"]
