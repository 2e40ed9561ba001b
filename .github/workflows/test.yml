name: Test and publish the page

on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:

permissions:
  contents: read

env:
  # Pinned, so that a new lint of stable Rust can't fail a run. `xtask/src/lint.rs` has the same version.
  RUSTUP_TOOLCHAIN: 1.100.1

jobs:
  # Together, these run every stage of `cargo xtask test --all`.
  test:
    name: ${{ matrix.name }}
    strategy:
      fail-fast: false
      matrix:
        include:
          - { name: lints, cache: lints, options: --only fmt --only clippy --only doc }
          - { name: native, cache: native, options: --only data --only consensus --only servers --only documents --only native-rest --only long --only external }
          - { name: sweep, cache: sweep, options: --only sweep }
          - { name: WebAssembly, cache: wasm, options: --only page-check --only wasm-node --only wasm-long --only wasm-browser --only page-main }
          - { name: page 1, cache: page, options: --only wasm-size --only page-e2e --shard 1/2 }
          - { name: page 2, cache: page, options: --only page-e2e --shard 2/2 }
    # It comes with Chrome, ChromeDriver and Firefox, and has Redis 7.0 like Debian 12.
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
      - uses: ./.github/actions/prepare
        with:
          cache: ${{ matrix.cache }}
      - name: Install the system packages that the tests need
        run: |
          cargo xtask packages > "$RUNNER_TEMP/packages"
          sudo apt-get update
          xargs sudo apt-get install --yes < "$RUNNER_TEMP/packages"
      # With it, the tests get Redis 7.2, nextest and wasm-pack without compiling them.
      - uses: mamba-org/setup-micromamba@v3
      - run: cargo xtask test --all --force ${{ matrix.options }}

  # README's test command, with only Node.js and the programs that the runners come with.
  laptop:
    strategy:
      fail-fast: false
      matrix:
        runner: [windows-latest, macos-latest]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
      - uses: ./.github/actions/prepare
        with:
          cache: laptop
      - run: cargo xtask test --force

  play:
    strategy:
      fail-fast: false
      matrix:
        runner: [windows-latest, macos-latest]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 45
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/checkout@v7
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - name: cargo xtask play builds the page and serves it
        run: |
          cargo xtask play --no-open --port 7878 > play.log 2>&1 &
          trap 'cat play.log' EXIT
          until curl --silent --fail --output /dev/null http://localhost:7878/; do
            # Fails if the command has ended.
            kill -0 $!
            sleep 5
          done

  # The commands of README's section "Install".
  install:
    strategy:
      fail-fast: false
      matrix:
        runner: [windows-latest, macos-latest]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 90
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/checkout@v7
        with:
          # Cargo clones this clone, and needs its history for that.
          fetch-depth: 0
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - name: Install both programs
        run: |
          url=$(node --print 'url.pathToFileURL(".").href')
          cd "$RUNNER_TEMP"
          cargo install --locked --git "$url" flotilla --features page
          cargo install --locked --git "$url" flotilla-tools
      - name: flotilla play serves the page
        timeout-minutes: 5
        run: |
          flotilla play --no-open --port 7878 &
          trap 'kill $!' EXIT
          until curl --silent --fail --output /dev/null http://127.0.0.1:7878/; do
            kill -0 $!
            sleep 1
          done
          curl --silent --show-error --fail --output /dev/null http://127.0.0.1:7878/docs/
      - name: flotilla dev takes a write
        timeout-minutes: 5
        run: |
          flotilla dev > dev.log 2>&1 &
          trap 'cat dev.log; kill $!' EXIT
          until grep --quiet 'servers are ready' dev.log; do
            kill -0 $!
            sleep 1
          done
          # The runners have no redis-cli.
          exec 3<> /dev/tcp/127.0.0.1/7001
          printf 'SET color blue\r\nGET color\r\nQUIT\r\n' >&3
          grep blue <&3
      - name: A scenario has the fingerprint that it has on Linux
        working-directory: tests
        run: |
          read -r scenario fingerprint < fingerprints.txt
          flotilla-tools run "scenarios/$scenario.toml" | grep "fingerprint $fingerprint"

  # Switch Pages on once: in the repository's Settings, under Pages, choose the source "GitHub Actions".
  publish:
    needs: test
    if: github.ref == 'refs/heads/main'
    runs-on: ubuntu-latest
    timeout-minutes: 60
    permissions:
      contents: read
      pages: write
      id-token: write
    # GitHub Pages takes one deployment at a time.
    concurrency: pages
    environment:
      name: github-pages
      url: ${{ steps.deploy.outputs.page_url }}
    steps:
      - uses: actions/checkout@v7
      - uses: ./.github/actions/prepare
        with:
          cache: page
      - run: cargo xtask build
      - uses: actions/upload-pages-artifact@v5
        with:
          path: dist
      - id: deploy
        uses: actions/deploy-pages@v5
