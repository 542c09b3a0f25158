# One image for the storage silos and the routing silos. Run this in the root of the repository:
#
#   docker build -f client/Samples/EmbeddedSilo/Dockerfile -t orders:local .

FROM mcr.microsoft.com/dotnet/sdk:11.0-resolute AS build
WORKDIR /source
COPY . .
# ReadyToRun shortens the start, during which a restarted storage silo does not vote.
RUN dotnet publish client/Samples/EmbeddedSilo -c Release --use-current-runtime -p:PublishReadyToRun=true -o /out \
    && mkdir /data

FROM mcr.microsoft.com/dotnet/aspnet:11.0-resolute-chiseled-extra
WORKDIR /app
COPY --from=build /out .
# The image has no shell to create a directory. A new volume inherits the owner of this one.
COPY --from=build --chown=1654:1654 /data /data
# The base image's non-root user.
USER 1654:1654
# The application. The rest are for the private network: Doozer clients, web UI, silos, membership register, Orleans clients.
EXPOSE 8080 8046 13046 18046 23046 28046
ENTRYPOINT ["dotnet", "orders.dll"]
