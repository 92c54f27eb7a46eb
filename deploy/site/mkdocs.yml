# The manual as a site: run deploy/site/build. hooks.py makes the navigation from docs/README.md.
site_name: Writ
docs_dir: ../../docs
hooks: [hooks.py]

theme:
  name: material
  font: false # web fonts would come from the network
  features: [navigation.tabs, navigation.sections, navigation.top, content.code.copy, search.suggest]
  palette:
    - media: "(prefers-color-scheme: light)"
      scheme: default
      toggle: {icon: material/weather-night, name: Switch to the dark theme}
    - media: "(prefers-color-scheme: dark)"
      scheme: slate
      toggle: {icon: material/weather-sunny, name: Switch to the light theme}

plugins:
  - search:
      separator: '[\s\-,:!=\[\]()"`/;]+|\.(?!\d)|&[lg]t;'
  - offline

markdown_extensions:
  - tables
  - toc: {permalink: true, toc_depth: 3}
  - pymdownx.highlight
  - pymdownx.superfences:
      custom_fences:
        - {name: mermaid, class: mermaid, format: !!python/name:pymdownx.superfences.fence_code_format }

validation:
  nav: {omitted_files: warn}
  links: {anchors: warn, absolute_links: warn, unrecognized_links: warn}
not_in_nav: |
  /internals/
  /decisions/
  /source/

extra:
  generator: false
  polyfills: [assets/iframe-worker.js]
