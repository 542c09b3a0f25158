# Three voting nodes on one machine, for evaluation and tests:
#
#   export DOOZER_SECRET=$(openssl rand -hex 16)    # or the output of 'doozer secret'; keep it
#   docker compose up --build --wait
#   docker compose exec doozer1 doozer find /
#   printf blue | docker compose exec -T doozer2 doozer add /app/colour
#
# From the host, with the same secret:
#
#   DOOZER_URI='doozer:?ca=127.0.0.1:8046&ca=127.0.0.1:8047&ca=127.0.0.1:8048' doozer find /
#   https://127.0.0.1:8000                          # the web UI; accept the self-signed certificate and sign in with the secret
#
# .NET applications must join this Compose network. They discover the nodes through any membership register (port 23046) and
# connect to every node's Orleans gateway (port 28046).
#
# DOOZER_RWSECRET and DOOZER_ROSECRET are also passed on from the shell if they are set.
#
# All nodes have the same node list. The first one bootstraps the cluster once all three are running. A node that lost its volume
# rejoins the others, and so does one with a damaged journal.

x-doozerd: &doozerd
  image: orleans-doozer:local
  user: "1654:1654"
  restart: unless-stopped
  read_only: true
  stop_grace_period: 30s
  healthcheck:
    # A linearizable read: it succeeds if this node is serving and reaches a quorum. DOOZER_URI names the node itself.
    test: ["CMD", "doozer", "rev"]
    interval: 5s
    timeout: 5s
    retries: 3
    start_period: 30s

services:
  doozer1:
    <<: *doozerd
    # Only one service builds the image, because concurrent builds of one tag can fail.
    build:
      context: .
      dockerfile: silo/Dockerfile
    hostname: doozer1
    command: ["-l", "doozer1:8046", "-w", "doozer1:8000", "-d", "/data", "-a", "doozer1:8046", "-a", "doozer2:8046", "-a", "doozer3:8046"]
    environment:
      DOOZER_URI: "doozer:?ca=doozer1:8046"
      DOOZER_REPLACE_DAMAGED: "true"
      DOOZER_SECRET: "${DOOZER_SECRET:?generate a secret with 'openssl rand -hex 16' and export it}"
      DOOZER_RWSECRET:
      DOOZER_ROSECRET:
    volumes: ["doozer1:/data"]
    ports: ["127.0.0.1:8046:8046", "127.0.0.1:8000:8000"]

  doozer2:
    <<: *doozerd
    hostname: doozer2
    command: ["-l", "doozer2:8046", "-w", "doozer2:8000", "-d", "/data", "-a", "doozer1:8046", "-a", "doozer2:8046", "-a", "doozer3:8046"]
    environment:
      DOOZER_URI: "doozer:?ca=doozer2:8046"
      DOOZER_REPLACE_DAMAGED: "true"
      DOOZER_SECRET: "${DOOZER_SECRET:?generate a secret with 'openssl rand -hex 16' and export it}"
      DOOZER_RWSECRET:
      DOOZER_ROSECRET:
    volumes: ["doozer2:/data"]
    ports: ["127.0.0.1:8047:8046", "127.0.0.1:8001:8000"]

  doozer3:
    <<: *doozerd
    hostname: doozer3
    command: ["-l", "doozer3:8046", "-w", "doozer3:8000", "-d", "/data", "-a", "doozer1:8046", "-a", "doozer2:8046", "-a", "doozer3:8046"]
    environment:
      DOOZER_URI: "doozer:?ca=doozer3:8046"
      DOOZER_REPLACE_DAMAGED: "true"
      DOOZER_SECRET: "${DOOZER_SECRET:?generate a secret with 'openssl rand -hex 16' and export it}"
      DOOZER_RWSECRET:
      DOOZER_ROSECRET:
    volumes: ["doozer3:/data"]
    ports: ["127.0.0.1:8048:8046", "127.0.0.1:8002:8000"]

volumes:
  doozer1:
  doozer2:
  doozer3:
