name: Prepare a job
description: Installs Rust and Node.js, and restores the compiled dependencies and tools of the job's last run.

inputs:
  cache:
    description: Jobs that compile the same things name the same cache.
    required: true

runs:
  using: composite
  steps:
    - shell: bash
      run: |
        rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --target wasm32-unknown-unknown --component rustfmt,clippy
        echo "XTASK_TOOLS=$RUNNER_TEMP/tools" >> "$GITHUB_ENV"
    - uses: actions/setup-node@v7
      with:
        node-version: 26
    - uses: Swatinem/rust-cache@v2
      with:
        shared-key: ${{ inputs.cache }}
    - uses: actions/cache@v5
      with:
        path: |
          ${{ runner.temp }}/tools
          ~/.npm
          ~/.cache/pip
        key: tools-${{ inputs.cache }}-${{ runner.os }}-${{ hashFiles('xtask/src/install.rs', 'xtask/bindgen/Cargo.lock', 'www/package-lock.json', 'server/tests/clients/requirements.txt') }}
        restore-keys: tools-${{ inputs.cache }}-${{ runner.os }}-
