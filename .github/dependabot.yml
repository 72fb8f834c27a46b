# Proposes updates. Users get a fix in a bundled library only with our next release. The cooldown gives others time to find a malicious version.
version: 2
updates:
  - package-ecosystem: npm
    directory: /
    schedule: { interval: weekly }
    cooldown: { default-days: 7 }
    groups:
      minor: { update-types: [minor, patch] }
    # The project chooses its major version of Node.js by hand.
    ignore:
      - { dependency-name: '@types/node', update-types: ['version-update:semver-major'] }
  - package-ecosystem: maven
    directory: /java
    schedule: { interval: weekly }
    cooldown: { default-days: 7 }
    # The jar contains only Gson. The other libraries stay at the oldest versions that the module supports.
    allow:
      - dependency-name: com.google.code.gson:gson
  - package-ecosystem: github-actions
    directories: [/, /.github/actions/toolchains]
    schedule: { interval: weekly }
    cooldown: { default-days: 7 }
    groups:
      actions: { patterns: ['*'] }
