# CONTRIBUTING.md lists the versions that are held back, and the pinned tools that Dependabot cannot see.
version: 2
updates:
  # The examples replace Kith with this tree, so all four modules change in one pull request.
  - package-ecosystem: gomod
    directories: [/, /examples/convoy, /examples/dispatch, /examples/trip]
    schedule:
      interval: weekly
    groups:
      go:
        patterns: ["*"]
    ignore:
      - dependency-name: modernc.org/libc

  - package-ecosystem: npm
    directories: [/examples, /sdk/js, /web]
    schedule:
      interval: weekly
    groups:
      npm:
        patterns: ["*"]

  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: weekly
    groups:
      actions:
        patterns: ["*"]

  - package-ecosystem: docker
    directory: /
    schedule:
      interval: weekly
