# Settings for developing with strangers. They weaken privacy: do not use them in production.
# Set the secret in the variable KITH_AUTH_HS256_SECRET.

node:
  listen: "127.0.0.1:8080"
  data: ./data

auth:
  auto_create: true   # create a user at the first connection

strangers:
  tick: 2s            # how often lists change; the default is 5m
  min_people: 2       # people in a 1 km cell before any is shown, including the viewer; the default is 3
