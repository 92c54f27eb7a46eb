# Builds the files of a release on both processors, and keeps them as the run's artifact "release". It publishes nothing.
name: release

on:
  push:
    tags: ["v*"]
  workflow_dispatch:

permissions:
  contents: read

jobs:
  build:
    strategy:
      matrix:
        include:
          - { architecture: amd64, runner: ubuntu-24.04 }
          - { architecture: arm64, runner: ubuntu-24.04-arm }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - name: Build the packages, the archive and the wheel
        run: |
          docker run --rm -v "$PWD:/writ" -w /writ debian:12 sh -c 'apt-get update && apt-get install -y git &&
              git config --global safe.directory /writ && deploy/package build/packages'
          sudo chown -R "$USER" build
      - name: Build the image
        env:
          ARCHITECTURE: ${{ matrix.architecture }}
        run: |
          version=$(deploy/package-version)
          image=writ:${version/\~/-}
          cd build/packages
          docker build -f Containerfile -t "$image" .
          docker run --rm --entrypoint writ "$image" version
          docker save "$image" | gzip >"writ-image-$version-$ARCHITECTURE.tar.gz"
      - name: Try the wheel
        run: |
          python3 -m venv "$RUNNER_TEMP/venv"
          "$RUNNER_TEMP/venv/bin/pip" install build/packages/*.whl
          "$RUNNER_TEMP/venv/bin/writ" version
      - name: Keep one copy of the files that do not depend on the processor
        working-directory: build/packages
        env:
          ARCHITECTURE: ${{ matrix.architecture }}
        run: |
          if [ "$ARCHITECTURE" = amd64 ]; then
              tar -C helm -czf writ-chart.tar.gz writ
          else
              rm writ_*_all.deb Containerfile compose.yaml
          fi
          rm -r helm SHA256SUMS
      - uses: actions/upload-artifact@v4
        with:
          name: files-${{ matrix.architecture }}
          path: build/packages
          if-no-files-found: error
          retention-days: 1

  checksums:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - uses: actions/download-artifact@v5
        with:
          pattern: files-*
          merge-multiple: true
      - run: sha256sum -- * >SHA256SUMS
      - uses: actions/upload-artifact@v4
        with:
          name: release
          path: .
          if-no-files-found: error
