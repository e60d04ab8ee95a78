# Three members with TLS on one host. docs/operating/containers.md is the guide.
#
#   touch permit && chmod 666 permit    # once: lets blank members form a new cluster
#   docker compose up -d
#   docker compose exec admin ballast status
#
# For a new, empty cluster, run `docker compose down --volumes`, remove the permit, and begin again.
# The host reaches the members' HTTPS on ports 7431 to 7433. Containers use n1, n2 and n3, with port 7431, or 7401 for gRPC.
# With SELinux, the permit needs a label: chcon -t container_file_t permit
#
# podman-compose 1.0 never replaces a container, so in an upgrade run `podman rm --force DIRECTORY_n1_1` before each `up`. It does not
# wait for admin, so a member may be restarted once. It ignores profiles, so remove the service workers if you have none.

x-container: &container
  image: ${BALLAST_IMAGE:-ghcr.io/ballastdb/ballast:0.15.0}
  restart: unless-stopped
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: [no-new-privileges]

x-member: &member
  <<: *container
  stop_grace_period: 30s
  depends_on:
    admin: {condition: service_healthy}

x-settings: &settings
  BALLAST_PEERS: n1:7411,n2:7411,n3:7411
  BALLAST_LISTEN_HOST: 0.0.0.0
  BALLAST_HTTP_ADDRESS: ":7431"
  BALLAST_TLS_CA: /etc/ballast/tls/n1/ca.crt

services:
  # Makes and renews the certificates. It alone has the authority's key and an operator's certificate.
  admin:
    <<: *container
    command:
      - ballast
      - certs
      - ensure
      - --every=1h
      - --ca-dir=authority
      - --out=/etc/ballast/tls
      - --clients-out=clients
      - --workers-out=/etc/ballast/workers-tls
      - --member=n1=n1
      - --member=n2=n2
      - --member=n3=n3
      - --shared-host=localhost
      - --shared-host=127.0.0.1
      - --client=workers=worker
      - --client=admin=operator
    environment:
      BALLAST_ENDPOINTS: n1:7401,n2:7401,n3:7401
      BALLAST_CA: /var/lib/ballast/clients/admin/ca.crt
      BALLAST_CERT: /var/lib/ballast/clients/admin/tls.crt
      BALLAST_KEY: /var/lib/ballast/clients/admin/tls.key
    healthcheck:
      test: [CMD, ballast, certs, show, clients/admin/tls.crt] # it is made last
      interval: 5s
    volumes: ["authority:/var/lib/ballast", "certificates:/etc/ballast/tls", "workers-tls:/etc/ballast/workers-tls"]

  n1:
    <<: *member
    environment:
      <<: *settings
      BALLAST_ADVERTISE_HOST: n1
      BALLAST_TLS_CERTIFICATE: /etc/ballast/tls/n1/tls.crt
      BALLAST_TLS_KEY: /etc/ballast/tls/n1/tls.key
      BALLAST_PERMIT: file:/permit
    ports: ["127.0.0.1:7431:7431"]
    volumes:
      - n1:/var/lib/ballast
      - certificates:/etc/ballast/tls:ro
      # A file of the host and not a volume, so that it outlives `down --volumes`.
      - {type: bind, source: ./permit, target: /permit, bind: {create_host_path: false}}

  n2:
    <<: *member
    environment:
      <<: *settings
      BALLAST_ADVERTISE_HOST: n2
      BALLAST_TLS_CERTIFICATE: /etc/ballast/tls/n2/tls.crt
      BALLAST_TLS_KEY: /etc/ballast/tls/n2/tls.key
    ports: ["127.0.0.1:7432:7431"]
    volumes: ["n2:/var/lib/ballast", "certificates:/etc/ballast/tls:ro"]

  n3:
    <<: *member
    environment:
      <<: *settings
      BALLAST_ADVERTISE_HOST: n3
      BALLAST_TLS_CERTIFICATE: /etc/ballast/tls/n3/tls.crt
      BALLAST_TLS_KEY: /etc/ballast/tls/n3/tls.key
    ports: ["127.0.0.1:7433:7431"]
    volumes: ["n3:/var/lib/ballast", "certificates:/etc/ballast/tls:ro"]

  # Runs the sections of workers/workers.toml. Start it with: docker compose up -d workers
  workers:
    <<: *member
    profiles: [workers]
    command: [ballast, workers, run, /etc/ballast/workers/workers.toml]
    environment:
      BALLAST_ENDPOINTS: n1:7401,n2:7401,n3:7401
      BALLAST_CA: /etc/ballast/workers-tls/workers/ca.crt
      BALLAST_CERT: /etc/ballast/workers-tls/workers/tls.crt
      BALLAST_KEY: /etc/ballast/workers-tls/workers/tls.key
    volumes:
      - ./workers:/etc/ballast/workers:ro
      - workers-tls:/etc/ballast/workers-tls:ro
      - workers:/var/lib/ballast-workers # remembers which sections are stopped

volumes:
  authority: {}
  certificates: {}
  n1: {}
  n2: {}
  n3: {}
  workers: {}
  workers-tls: {}
