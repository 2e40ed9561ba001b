name: Try new seeds and the latest Rust

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

env:
  RUSTUP_TOOLCHAIN: 1.100.1
  # Each run of this workflow takes the next so many seeds, in every mode.
  SEEDS: 20000

jobs:
  sweep:
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2, 3, 4]
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v7
      - uses: ./.github/actions/prepare
        with:
          cache: long-sweep
      # The profile `test` is optimized, and has assertions and overflow checks.
      - run: |
          first=$((GITHUB_RUN_NUMBER * SEEDS))
          cargo run --locked --profile test --package flotilla-tools -- sweep --seeds "$first..$((first + SEEDS))" --shard ${{ matrix.shard }}/4
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: failures-${{ matrix.shard }}
          path: failures

  # README's test command and the lints, as a new user runs them: on the latest Rust, and in a downloaded archive.
  latest-rust:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    env:
      RUSTUP_TOOLCHAIN: stable
      CLONE: Zoë's files/flotilla-main (1)
    steps:
      - uses: actions/checkout@v7
        with:
          path: ${{ env.CLONE }}
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: rustup toolchain install stable --profile minimal
      - name: Test in a path with spaces, without .git
        run: |
          cd "$CLONE"
          rm -rf .git
          cargo xtask test
          cargo xtask test --only native-rest --only clippy --only doc
      - name: Test again after a rename
        run: |
          mv "$CLONE" renamed
          cd renamed
          cargo xtask test --force
