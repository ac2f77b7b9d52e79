name: kith_client
description: Client of Kith, a live-location server, for Dart and Flutter.
version: 0.1.0
publish_to: none

environment:
  sdk: ^3.8.0
