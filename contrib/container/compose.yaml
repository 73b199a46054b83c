# SPDX-License-Identifier: ISC
# Three members that find each other by the name of their service; see kith-containers(7).
services:
  member:
    build:
      context: ../../build-deb
      dockerfile: ../contrib/container/Containerfile
    deploy:
      replicas: 3
    environment:
      KITHD_CLUSTER_SEED: member
      KITHD_NODE_TAG: role=example
      # No state outlasts these containers, so each member leaves when it stops.
      KITHD_TIMING_RESTART_GRACE: 0s
    secrets: [ticket]
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    restart: on-failure

secrets:
  ticket:
    file: ${TICKET:?set TICKET to the absolute path of a file from kith ticket}
