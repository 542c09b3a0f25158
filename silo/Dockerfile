# doozerd and doozer in one small image without a shell. Run this in the root of the repository:
#
#   docker build -f silo/Dockerfile -t orleans-doozer:local --build-arg REVISION=$(git rev-parse HEAD) .
#
# VERSION and REVISION are optional. Both programs print them with -v.

FROM mcr.microsoft.com/dotnet/sdk:11.0-resolute AS build
# Both programs are compiled ahead of time, which needs a linker and the zlib headers.
RUN apt-get update \
    && apt-get install -y --no-install-recommends clang zlib1g-dev \
    && rm -rf /var/lib/apt/lists/*
WORKDIR /source
COPY . .
# BuildKit sets TARGETARCH only if it has no default here. The legacy builder never sets it.
ARG TARGETARCH
ARG VERSION
ARG REVISION
RUN rid="linux-$(echo "${TARGETARCH:-$(dpkg --print-architecture)}" | sed s/amd64/x64/)" \
    && set -- -c Release -r "$rid" -p:SourceRevisionId="$REVISION" ${VERSION:+"-p:Version=$VERSION"} -o /out \
    && dotnet publish silo "$@" \
    && dotnet publish client/Doozer.Cli "$@" \
    && mkdir /data

# The "extra" variant includes the time zone data that `doozer job --zone` needs.
FROM mcr.microsoft.com/dotnet/runtime-deps:11.0-resolute-chiseled-extra
COPY --from=build /out/doozerd /out/doozer /usr/local/bin/
# The image has no shell to create a directory. A new volume inherits the owner of this one.
COPY --from=build --chown=1654:1654 /data /data
# The base image's non-root user.
USER 1654:1654
# The image declares no VOLUME, because an anonymous volume would keep doozerd from noticing a forgotten one.
# Doozer clients and the web UI. The rest are for the private network only: silos, membership register, Orleans clients.
EXPOSE 8046 8000 18046 23046 28046
STOPSIGNAL SIGTERM
ENTRYPOINT ["/usr/local/bin/doozerd"]
CMD ["-h"]
