# Publishes the programs, the packages, the libraries, the image and the chart for a tag such as v1.2.3.
name: Release

on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+*"]

permissions:
  contents: read

jobs:
  ci:
    uses: ./.github/workflows/ci.yaml
    with:
      slow: true

  publish:
    needs: ci
    runs-on: ubuntu-24.04 # has buildah, skopeo, helm and gh
    timeout-minutes: 60
    permissions:
      contents: write
      packages: write
    env:
      GH_TOKEN: ${{ github.token }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version: "1.27" # go.mod names its first release, which lacks the security patches
          check-latest: true
          cache: false
      - uses: mamba-org/setup-micromamba@v3 # the wheel is built with the tools that .ci/run has tested
        with:
          init-shell: none
      - uses: actions/setup-node@v5
        with:
          node-version: 26
          package-manager-cache: false
      - name: Name the release
        run: |
          echo "VERSION=${GITHUB_REF_NAME#v}" >>"$GITHUB_ENV"
          echo "REGISTRY=ghcr.io/${GITHUB_REPOSITORY_OWNER,,}" >>"$GITHUB_ENV"
      - name: Update what the image takes from this machine
        run: sudo apt-get update && sudo apt-get install --yes ca-certificates tzdata '?exact-name(tzdata-legacy)'
      - name: Build
        run: make release image chart VERSION="$VERSION" ARCHES="amd64 arm64"
      - name: Build the libraries for Python, TypeScript and Java
        env:
          GH_TOKEN: "" # their build tools must not be able to publish
        run: |
          micromamba create -y -q -p "$PWD/.cache/python" -c conda-forge python=3.13 hatchling python-build
          sed -i "s/^version = .*/version = \"$VERSION\"/" sdk/python/pyproject.toml
          npm version --prefix sdk/typescript --no-git-tag-version --allow-same-version "$VERSION"
          .ci/mvn --packages | xargs sudo apt-get install --yes --no-install-recommends
          sed -i "s|^  <version>.*|  <version>$VERSION</version>|" sdk/java/pom.xml
          make sdk MVN=.ci/mvn PYTHON="$PWD/.cache/python/bin/python3"
          cd dist && sha256sum ballastdb-[0-9]* >>SHA256SUMS
      - name: Publish the image
        run: |
          skopeo login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          skopeo copy --all "oci-archive:dist/ballast_${VERSION}_image.oci.tar" "docker://$REGISTRY/ballast:$VERSION"
      - name: Publish the chart
        run: |
          helm registry login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          helm push "dist/ballast-$VERSION.tgz" "oci://$REGISTRY/charts"
      - name: Publish the programs, the packages and the libraries
        run: |
          flags=(--verify-tag --title "Ballast $VERSION" --notes "CHANGELOG.md lists the changes.")
          if [[ $VERSION == *-* ]]; then flags+=(--prerelease); fi
          gh release create "$GITHUB_REF_NAME" "${flags[@]}" dist/*.tar.gz dist/*.deb dist/*.rpm dist/ballastdb-* dist/ballastdb_bin-* dist/SHA256SUMS
