# The bench writes the file beside a copy of this one.
users:
  Visitor:
    wait_time: 0s
    tasks:
      upload:
        - { post: /, body: { file: large } }
