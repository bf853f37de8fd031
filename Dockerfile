# The image of masters, workers and `akrida run`.
#
#   docker build -t akrida:0.5.0-dev --build-arg COMMIT="$(git rev-parse --short=12 HEAD)" .
#   docker run --rm akrida:0.5.0-dev --help
#   docker build -t akrida-locust:0.5.0-dev --target locust .        with Python and Locust, for locustfiles
#   docker build -t akrida-k6:0.5.0-dev --target k6 --build-arg K6_IMAGE=IMAGE .        with the k6 of that image

# Builders reject an empty name even in a stage that they skip.
ARG K6_IMAGE=scratch

FROM node:22-bookworm-slim AS node

FROM rust:1.95-slim-bookworm AS build
# The web pages are built by crates/web/build.rs, with npm.
COPY --from=node /usr/local/bin/node /usr/local/bin/node
COPY --from=node /usr/local/lib/node_modules /usr/local/lib/node_modules
RUN ln -s ../lib/node_modules/npm/bin/npm-cli.js /usr/local/bin/npm
WORKDIR /source
COPY . .
ARG COMMIT=""
ENV AKRIDA_COMMIT=$COMMIT
RUN --mount=type=cache,target=/usr/local/cargo/registry --mount=type=cache,target=/source/target \
    cargo build --locked --profile dist && install -D target/dist/akrida /out/akrida

FROM debian:bookworm-slim AS runtime
RUN apt-get update && apt-get install -y --no-install-recommends ca-certificates tini && rm -rf /var/lib/apt/lists/* \
    && groupadd --system --gid 10001 akrida \
    && useradd --system --uid 10001 --gid akrida --home-dir /var/lib/akrida --create-home --shell /usr/sbin/nologin akrida \
    && install -d -o akrida -g akrida /app
COPY --from=build /out/akrida /usr/bin/akrida
USER 10001:10001
WORKDIR /app
VOLUME /var/lib/akrida
# What probes and Prometheus ask on Kubernetes, without a word in a configuration. They win over its keys; empty, they say nothing.
ENV AKRIDA_METRICS_PORT=9090 AKRIDA_HEALTH_CHECK_PORT=8080
# Web UI, masters and workers, metrics, health checks.
EXPOSE 8089 5557 9090 8080
# tini reaps the orphans of tests; with -s also in a pod that shares its process namespace, where it is not process 1.
ENTRYPOINT ["/usr/bin/tini", "-s", "--", "/usr/bin/akrida"]

FROM runtime AS locust
ARG LOCUST_VERSION=2.48.0
USER root
RUN apt-get update && apt-get install -y --no-install-recommends python3 python3-venv && rm -rf /var/lib/apt/lists/* \
    && python3 -m venv /opt/locust && /opt/locust/bin/pip install --no-cache-dir "locust==$LOCUST_VERSION"
USER 10001:10001
ENV AKRIDA_PYTHON=/opt/locust

FROM ${K6_IMAGE} AS k6-image

FROM runtime AS k6
ARG K6_PATH=/usr/bin/k6
# Not found? Set the build argument K6_IMAGE, and K6_PATH if its k6 is elsewhere.
COPY --from=k6-image ${K6_PATH} /usr/local/bin/k6
# Fails if it needs libraries of its own image.
RUN k6 version

FROM locust AS locust-k6
COPY --from=k6 /usr/local/bin/k6 /usr/local/bin/k6

# What is built unless --target says otherwise.
FROM runtime
