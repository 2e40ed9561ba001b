name: Release the server, the tools and the npm package

on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+"]

permissions:
  contents: read

env:
  # A release is built with the Rust that tests it.
  RUSTUP_TOOLCHAIN: 1.100.1

jobs:
  test:
    # It comes with Chrome, ChromeDriver and Firefox.
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v7
      - name: The tag names the version in Cargo.toml
        run: grep --line-regexp --fixed-strings "version = \"${GITHUB_REF_NAME#v}\"" Cargo.toml
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --target wasm32-unknown-unknown --component rustfmt,clippy
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - name: Install the system packages that the tests need
        run: |
          cargo xtask packages > "$RUNNER_TEMP/packages"
          sudo apt-get update
          xargs sudo apt-get install --yes < "$RUNNER_TEMP/packages"
      # The tests get Redis 7.2 with it. Ubuntu has 7.0.
      - uses: mamba-org/setup-micromamba@v3
      - run: cargo xtask test --all
      # The tests have built the page.
      - uses: actions/upload-artifact@v7
        with:
          name: page
          path: dist
          if-no-files-found: error
      # The npm package has the same build of the core as the page.
      - run: cargo xtask package --only npm
      - uses: actions/upload-artifact@v7
        with:
          name: npm-package
          path: target/packaged/flotilla-sim-*.tgz
          if-no-files-found: error

  build:
    needs: test
    strategy:
      matrix:
        include:
          # In a container of Ubuntu 22.04, because a binary needs the glibc that it was built with (2.35) or a later one.
          - { runner: ubuntu-24.04, container: "buildpack-deps:jammy", target: x86_64-unknown-linux-gnu }
          - { runner: ubuntu-24.04-arm, container: "buildpack-deps:jammy", target: aarch64-unknown-linux-gnu }
          # Cross-compiled, because GitHub retires its Intel Macs.
          - { runner: macos-latest, target: x86_64-apple-darwin }
          - { runner: macos-latest, target: aarch64-apple-darwin }
    runs-on: ${{ matrix.runner }}
    container: ${{ matrix.container }}
    timeout-minutes: 60
    env:
      TARGET: ${{ matrix.target }}
      CARGO_PROFILE_RELEASE_STRIP: symbols
    steps:
      - uses: actions/checkout@v7
      - name: Install rustup in the container
        if: matrix.container
        run: |
          curl --proto '=https' --silent --show-error --fail https://sh.rustup.rs | sh -s -- -y --default-toolchain none
          echo "$HOME/.cargo/bin" >> "$GITHUB_PATH"
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --target "$TARGET"
      - uses: actions/download-artifact@v8
        with:
          name: page
          path: dist
      # One at a time, or the server would get the injected bugs, which are a feature that the tools switch on.
      - run: FLOTILLA_PAGE="$PWD/dist" cargo build --release --locked --package flotilla --bin flotilla --target "$TARGET"
      - run: cargo build --release --locked --package flotilla-tools --target "$TARGET"
      - name: Start and pack the binaries
        run: |
          name="flotilla-$GITHUB_REF_NAME-$TARGET"
          mkdir "$name"
          cp "target/$TARGET/release/flotilla" "target/$TARGET/release/flotilla-tools" LICENSE-APACHE LICENSE-MIT "$name"
          # Intel's binaries start on an Arm Mac only if it has Rosetta.
          if [ "$TARGET" != x86_64-apple-darwin ] || arch -x86_64 /usr/bin/true; then
            "$name/flotilla" --version
            "$name/flotilla-tools" --version
          fi
          tar -czf "$name.tar.gz" "$name"
      - uses: actions/upload-artifact@v7
        with:
          name: ${{ matrix.target }}
          path: flotilla-*.tar.gz
          if-no-files-found: error

  publish:
    needs: build
    runs-on: ubuntu-latest
    timeout-minutes: 10
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          pattern: "*-*"
          merge-multiple: true
      - run: sha256sum flotilla-*.tar.gz flotilla-sim-*.tgz > SHA256SUMS
      - run: gh release create "$GITHUB_REF_NAME" --verify-tag --notes "CHANGELOG.md lists the changes." flotilla-*.tar.gz flotilla-sim-*.tgz SHA256SUMS
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
