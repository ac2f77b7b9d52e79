name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  tag:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - name: Check that the tag is the full release number
        run: |
          if ! [[ $GITHUB_REF_NAME =~ ^v[0-9]+\.[0-9]+\.[0-9]+(-[0-9A-Za-z.-]+)?$ ]]; then
            echo "Go ignores the tag $GITHUB_REF_NAME. Delete it, and push one with three numbers, such as v0.8.0." >&2
            exit 1
          fi
          release=$(make -s release-number)
          if [ "$GITHUB_REF_NAME" != "v$release" ] && [ "$GITHUB_REF_NAME" != "v$release.0" ]; then
            echo "The tag is $GITHUB_REF_NAME, but cmd/internal/cli/version.go has $release." >&2
            exit 1
          fi
      - name: Check that the image has a name
        env:
          IMAGE: ${{ vars.IMAGE }}
        run: |
          if ! [[ $IMAGE =~ ^[a-z0-9.-]+\.[a-z]+(:[0-9]+)?/[a-z0-9._/-]+$ ]]; then
            echo "Set the repository variable IMAGE to REGISTRY/OWNER/kith, in lower case, and run this workflow again." >&2
            exit 1
          fi

  # For a tag, this runs every stage of make release-check.
  test:
    needs: tag
    uses: ./.github/workflows/ci.yml

  release:
    needs: test
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-go@v7
        with:
          go-version: "1.27"
          check-latest: true
      - run: make dist
      - name: Create a draft release
        env:
          GH_TOKEN: ${{ github.token }}
        run: >-
          gh release create "$GITHUB_REF_NAME" --draft --verify-tag --notes "See CHANGELOG.md and docs/upgrading.md."
          bin/dist/*.tar.gz bin/dist/*.deb bin/dist/*checksums.txt

  # There is no tag "latest", because a cluster must not skip a release.
  image:
    needs: release
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    permissions:
      contents: read
      packages: write
    env:
      IMAGE: ${{ vars.IMAGE }}
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - name: Log in to the registry
        # GitHub's own registry needs no secrets.
        env:
          USERNAME: ${{ secrets.REGISTRY_USERNAME || github.actor }}
          PASSWORD: ${{ secrets.REGISTRY_PASSWORD || github.token }}
        run: printenv PASSWORD | docker login --username "$USERNAME" --password-stdin "${IMAGE%%/*}"
      - name: Build and publish the image for amd64 and arm64
        run: |
          docker buildx create --use
          docker buildx build --push --platform linux/amd64,linux/arm64 --tag "$IMAGE:${GITHUB_REF_NAME#v}" \
            --label "org.opencontainers.image.source=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" \
            --label "org.opencontainers.image.revision=$GITHUB_SHA" .
      - name: Start the published image
        run: docker run --rm "$IMAGE:${GITHUB_REF_NAME#v}" version
