# The image of masters, workers and `akrida run`.
#
#   docker build -t akrida:0.4.0-dev --build-arg COMMIT="$(git rev-parse --short=12 HEAD)" .
#   docker run --rm akrida:0.4.0-dev --help
#   docker build -t akrida-locust:0.4.0-dev --target locust .        with Python and Locust, for locustfiles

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
RUN apt-get update && apt-get install -y --no-install-recommends ca-certificates && rm -rf /var/lib/apt/lists/* \
    && groupadd --system --gid 10001 akrida \
    && useradd --system --uid 10001 --gid akrida --home-dir /var/lib/akrida --create-home --shell /usr/sbin/nologin akrida
COPY --from=build /out/akrida /usr/bin/akrida
USER 10001:10001
WORKDIR /app
VOLUME /var/lib/akrida
# What probes and Prometheus ask on Kubernetes, without a word in a configuration. They win over its keys; empty, they say nothing.
ENV AKRIDA_METRICS_PORT=9090 AKRIDA_HEALTH_CHECK_PORT=8080
# Web UI, masters and workers, metrics, health checks.
EXPOSE 8089 5557 9090 8080
ENTRYPOINT ["/usr/bin/akrida"]

FROM runtime AS locust
ARG LOCUST_VERSION=2.48.0
USER root
RUN apt-get update && apt-get install -y --no-install-recommends python3 python3-venv && rm -rf /var/lib/apt/lists/* \
    && python3 -m venv /opt/locust && /opt/locust/bin/pip install --no-cache-dir "locust==$LOCUST_VERSION"
USER 10001:10001
ENV AKRIDA_PYTHON=/opt/locust

# What is built unless --target says otherwise.
FROM runtime
