name: Something does not work
description: Report a bug. For a vulnerability, follow SECURITY.md instead.
labels: [bug]
body:
  - type: textarea
    id: problem
    attributes:
      label: What happened, and what did you expect?
      description: Include the commands or the test that show it, and the whole error. Remove passwords first.
    validations:
      required: true
  - type: input
    id: version
    attributes:
      label: Version and system
      description: The output of `kafka-lite-cluster --version`, your operating system, and how you installed the program.
      placeholder: 0.1.0 from npm, macOS 15 on arm64, Node.js 26
    validations:
      required: true
  - type: input
    id: client
    attributes:
      label: Kafka client and its version
  - type: dropdown
    id: apache-kafka
    attributes:
      label: Does the same work with Apache Kafka?
      options: [I have not tried, It works there, It fails there too]
  - type: textarea
    id: diagnosis
    attributes:
      label: Logs
      description: The output of `kafka-lite-cluster doctor`, and the last lines of the broker's log.
      render: text
