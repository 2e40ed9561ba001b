# From the repository's root: docker build -f deploy/Dockerfile -t flotilla .

FROM rust:1.100.1-bookworm AS build
WORKDIR /src
COPY . .
ENV CARGO_PROFILE_RELEASE_STRIP=symbols
RUN cargo build --release --locked --package flotilla --bin flotilla

# Debian, because `kubectl cp` of a backup needs tar, and the chart needs sleep.
FROM debian:bookworm-slim
# A new Docker volume takes the owner of its folder in the image.
RUN install --directory --owner 10001 --group 10001 --mode 700 /data /tls
COPY --from=build /src/target/release/flotilla /usr/local/bin/flotilla
USER 10001:10001
ENV FLOTILLA_DIR=/data FLOTILLA_LISTEN=0.0.0.0:6379 FLOTILLA_HTTP=0.0.0.0:9121
EXPOSE 6379 7101 9121
ENTRYPOINT ["flotilla"]
CMD ["serve"]
