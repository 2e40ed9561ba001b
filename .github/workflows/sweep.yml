name: Sweep new seeds

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

env:
  RUSTUP_TOOLCHAIN: 1.95.0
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
      - uses: actions/checkout@v5
      - uses: ./.github/actions/prepare
        with:
          cache: long-sweep
      # The profile `dev` has assertions and overflow checks, as in the tests.
      - run: |
          first=$((GITHUB_RUN_NUMBER * SEEDS))
          cargo run --locked --package flotilla-tools -- sweep --seeds "$first..$((first + SEEDS))" --shard ${{ matrix.shard }}/4
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: failures-${{ matrix.shard }}
          path: failures
