name: shop
services:
  a:
    image: registry.example/app
    cgroup_parent: /${PASSWORD}
    healthcheck: {disable: true}
    volumes: ["shared:/shared", "./exchange:/exchange", "/srv/elsewhere:/host", "remote:/remote"]
    networks: {default: {ipv4_address: 192.0.2.2, aliases: [both]}}
  b:
    image: registry.example/app
    entrypoint: []
    volumes: ["shared:/shared:ro", "./exchange/b:/exchange", "./conf:/app", /app/node_modules]
    networks: {default: {aliases: [both]}}
    secrets: [key]
volumes: {shared: , remote: {driver_opts: {o: "password=${PASSWORD}"}}}
secrets: {key: {environment: PASSWORD}}
