name: shop
include: [{path: included.yaml, env_file: app.variables}]
services:
  db:
    image: registry.example/db:${TAG}
    container_name: shop-db
    command: serve --user admin --password ${WEAK} --mode ${MODE:-safe}
    env_file: app.variables
    environment: [BARE, UNSET, PLAIN=yes, "URL=db://${PASSWORD}@db", "MODE=${MODE:-safe}"]
    healthcheck: {test: "ping ${PASSWORD}", interval: 5s, timeout: 5s, retries: 5}
    volumes: ["data:/data", "./missing:/logs", "/etc/localtime:/etc/localtime:ro"]
    restart: always
    stop_signal: SIGINT
    ports: ["5432"]
  seed:
    build: .
    user: 1000:1000
    entrypoint: [./seed, "$$HOME", 'a "b" \c', "", "|", "#", "=", "x\ny", "x\ry", "&"]
    command: conf/app.conf
    depends_on: {db: {condition: service_healthy}}
    restart: on-failure
  api:
    image: registry.example/app
    hostname: api1
    environment: {discovery.type: single, LIMIT: 10000000, BARE: }
    healthcheck: {test: [CMD, probe, within, 1s], start_period: 1m}
    depends_on: {seed: {condition: service_completed_successfully}}
    links: ["db:database"]
    volumes: ["./conf:/etc/app", "../testdata/conf/app.conf:/app.conf:ro"]
    secrets: [key]
    configs: [{source: inline, mode: 0400}]
    networks: {default: {aliases: [api.internal]}, back: }
  worker:
    image: registry.example/app
    deploy: {replicas: 2, resources: {limits: {memory: 1G}}, restart_policy: {condition: on-failure}}
    read_only: true
    volumes: ["./conf:/etc/app:ro"]
    networks: [back]
  debug: {image: registry.example/app, profiles: [debug]}
volumes: {data: }
networks: {back: }
secrets: {key: {file: conf/app.conf}}
configs: {inline: {content: "password = ${PASSWORD}"}}
