# Installs Quorate into an empty project, and tries `quorate dev`, `ctl` and the SDK there.
name: Platforms

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

defaults:
  run:
    shell: bash

jobs:
  tour:
    strategy:
      fail-fast: false
      matrix:
        system: [macos-latest, windows-latest, ubuntu-24.04-arm]
        install: [git, packed]
    runs-on: ${{ matrix.system }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
        with:
          path: clone
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          check-latest: true
      - name: Make an empty project
        run: mkdir project && cd project && npm init --yes
      - name: Install from the git URL
        if: matrix.install == 'git'
        working-directory: project
        run: |
          git -C ../clone switch --create under-test
          npm install "git+$(node -p "url.pathToFileURL('../clone').href")#under-test"
      - name: Install the packed packages
        if: matrix.install == 'packed'
        working-directory: project
        run: |
          (cd ../clone && npm run pack-all)
          npm install ../clone/out/packages/*.tgz
      - name: Try the server, the command line and the SDK
        working-directory: project
        run: node ../clone/tests/install/tour.ts quorate/client
