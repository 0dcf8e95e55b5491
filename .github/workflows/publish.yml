# Publishes the release that was last cut on main: the packages, the image, the chart and the manual.
# Start it with `gh workflow run publish.yml`. CONTRIBUTING.md says what the repository needs beforehand.
name: Publish

on: workflow_dispatch

permissions:
  contents: read

concurrency: publish

jobs:
  release:
    runs-on: ubuntu-latest
    outputs:
      version: ${{ steps.names.outputs.version }}
      image: ${{ steps.names.outputs.image }}
      charts: ${{ steps.names.outputs.charts }}
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - name: Refuse other branches, and a release that is not cut
        run: |
          [ "$GITHUB_REF" = refs/heads/main ] || { echo "::error::Only main is published."; exit 1; }
          node scripts/version.mjs --check
      - name: Name the image and the chart
        id: names
        # The registry takes only names in lower case.
        run: |
          {
            echo "version=$(node -p "require('./package.json').version")"
            echo "image=ghcr.io/${GITHUB_REPOSITORY,,}"
            echo "charts=oci://ghcr.io/${GITHUB_REPOSITORY_OWNER,,}/charts"
          } >> "$GITHUB_OUTPUT"

  gate:
    needs: release
    uses: ./.github/workflows/ci.yml

  packages:
    needs: gate
    runs-on: ubuntu-latest
    permissions:
      contents: read
      id-token: write
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - name: Ask npm for its default registry
        id: npm
        run: echo "registry=$(npm config get registry)" >> "$GITHUB_OUTPUT"
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          registry-url: ${{ steps.npm.outputs.registry }}
      - name: Install and build, without the token
        run: node scripts/setup.mjs
      # Main may have moved on while the gate ran, which pnpm's checks of the branch would refuse.
      - run: npm run release -- --provenance --no-git-checks
        env:
          NODE_AUTH_TOKEN: ${{ secrets.NPM_TOKEN }}

  images:
    needs: [release, gate]
    strategy:
      matrix:
        include:
          - { architecture: amd64, system: ubuntu-24.04 }
          - { architecture: arm64, system: ubuntu-24.04-arm }
    runs-on: ${{ matrix.system }}
    permissions:
      contents: read
      packages: write
    env:
      TAG: ${{ needs.release.outputs.image }}:${{ needs.release.outputs.version }}-${{ matrix.architecture }}
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - name: Build the image, and see that it starts
        run: |
          docker build --file deploy/Dockerfile --tag "$TAG" \
            --label "org.opencontainers.image.source=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" .
          docker run --rm "$TAG" quorate --version
      - name: Push it
        env:
          TOKEN: ${{ github.token }}
        run: |
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<< "$TOKEN"
          docker push "$TAG"

  chart:
    needs: [release, images]
    runs-on: ubuntu-24.04
    permissions:
      contents: read
      packages: write
    env:
      VERSION: ${{ needs.release.outputs.version }}
      IMAGE: ${{ needs.release.outputs.image }}
      CHARTS: ${{ needs.release.outputs.charts }}
      TOKEN: ${{ github.token }}
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - name: Give the images of both architectures one name
        run: |
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<< "$TOKEN"
          docker buildx imagetools create --tag "$IMAGE:$VERSION" --tag "$IMAGE:latest" \
            "$IMAGE:$VERSION-amd64" "$IMAGE:$VERSION-arm64"
      - name: Push the chart, with that image as its default
        run: |
          sed -i "s|^image: .*|image: $IMAGE:$VERSION|" deploy/helm/quorate/values.yaml
          helm package deploy/helm/quorate --app-version "$VERSION"
          helm registry login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<< "$TOKEN"
          helm push "quorate-$VERSION.tgz" "$CHARTS"

  manual:
    needs: gate
    runs-on: ubuntu-latest
    permissions:
      contents: read
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ steps.deployment.outputs.page_url }}
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - uses: actions/configure-pages@v6
        id: pages
      - run: npm run site -- --base "$BASE/"
        env:
          BASE: ${{ steps.pages.outputs.base_path }}
      - uses: actions/upload-pages-artifact@v5
        with:
          path: out/site
      - uses: actions/deploy-pages@v5
        id: deployment

  tag:
    needs: [release, packages, chart, manual]
    runs-on: ubuntu-latest
    permissions:
      contents: write
    steps:
      - name: Tag the commit, and announce it
        env:
          GH_TOKEN: ${{ github.token }}
          VERSION: ${{ needs.release.outputs.version }}
        run: |
          gh release create "v$VERSION" --repo "$GITHUB_REPOSITORY" --target "$GITHUB_SHA" \
            --notes "[Upgrade steps and changes]($GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/v$VERSION/apps/quorate/CHANGELOG.md)"
