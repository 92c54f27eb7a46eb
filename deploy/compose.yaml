# Writ for development. The image is built from the packages that deploy/package writes.
#
#                  command                                            Kafka on 127.0.0.1     admin API
#   one node       docker compose up -d --wait                        9092                   9192
#   three nodes    docker compose up -d --wait writ-1 writ-2 writ-3   19092, 29092, 39092    19192, 29192, 39192
#
# The nodes need no login, so their ports are published only on 127.0.0.1.
# WRIT_MEMORY_LIMIT=512MiB limits the memory of each node.
# Other containers of this project use writ:9092, or writ-1:9092 and so on.
#   docker compose exec writ writ status --data /var/lib/writ
#   docker compose --profile cluster down --volumes      # deletes all data
name: writ

x-image: &image
  build:
    context: ${WRIT_PACKAGES:-../build/packages}
    dockerfile: Containerfile
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

x-node: &node
  <<: *image
  restart: unless-stopped
  stop_grace_period: 30s
  tmpfs: [/tmp]
  healthcheck:
    # One shell command, because Podman 4 splits the arguments of the form CMD at their spaces.
    test:
      - CMD-SHELL
      - bash -c "exec 3<>/dev/tcp/127.0.0.1/9192 && printf 'GET /syncz HTTP/1.1\r\nHost:writ\r\n\r\n' >&3 && head -n 1 <&3 | grep -q ' 200 '"
    interval: 2s
    timeout: 5s
    start_period: 5m

x-settings: &settings
  WRIT_GOVERNANCE: ${WRIT_GOVERNANCE:-on}
  WRIT_MEMORY_FROM_CGROUP: "on"
  WRIT_MEMORY_LIMIT: ${WRIT_MEMORY_LIMIT:-0}
  WRIT_OPEN: "on"

x-member: &member
  <<: *node
  profiles: [cluster]
  depends_on:
    secret: {condition: service_completed_successfully}

x-member-settings: &member-settings
  <<: *settings
  WRIT_CLUSTER_NODES: writ-1,writ-2,writ-3
  WRIT_CLUSTER_SECRET_FILE: /run/writ/cluster-secret

services:
  writ:
    <<: *node
    hostname: writ
    environment:
      <<: *settings
      WRIT_ADVERTISE_HOST: writ
      WRIT_LISTENER: host=*:9094 advertise=127.0.0.1:9092
    ports: ["127.0.0.1:9092:9094", "127.0.0.1:9192:9192"]
    volumes: ["data:/var/lib/writ", "formed:/etc/writ/formed"]

  # Creates the secret of the three nodes, once.
  secret:
    <<: *image
    profiles: [cluster]
    healthcheck: {disable: true}
    entrypoint:
      - sh
      - -ec
      - cd /var/lib/writ; test -s cluster-secret || (umask 077; openssl rand -base64 32 >cluster-secret)
    volumes: ["secret:/var/lib/writ"]

  writ-1:
    <<: *member
    hostname: writ-1
    environment:
      <<: *member-settings
      WRIT_LISTENER: host=*:9094 advertise=127.0.0.1:19092
    ports: ["127.0.0.1:19092:9094", "127.0.0.1:19192:9192"]
    volumes: ["data-1:/var/lib/writ", "cluster-formed:/etc/writ/formed", "secret:/run/writ:ro"]

  writ-2:
    <<: *member
    hostname: writ-2
    environment:
      <<: *member-settings
      WRIT_LISTENER: host=*:9094 advertise=127.0.0.1:29092
    ports: ["127.0.0.1:29092:9094", "127.0.0.1:29192:9192"]
    volumes: ["data-2:/var/lib/writ", "cluster-formed:/etc/writ/formed", "secret:/run/writ:ro"]

  writ-3:
    <<: *member
    hostname: writ-3
    environment:
      <<: *member-settings
      WRIT_LISTENER: host=*:9094 advertise=127.0.0.1:39092
    ports: ["127.0.0.1:39092:9094", "127.0.0.1:39192:9192"]
    volumes: ["data-3:/var/lib/writ", "cluster-formed:/etc/writ/formed", "secret:/run/writ:ro"]

volumes:
  data:
  data-1:
  data-2:
  data-3:
  secret:
  # These record that a cluster exists, so that nodes without their data wait instead of forming another.
  formed:
  cluster-formed:
