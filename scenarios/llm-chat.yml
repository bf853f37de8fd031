# Token timings of an OpenAI-compatible endpoint. `akrida target` has one; -H points at yours.
host: http://127.0.0.1:8000
metrics: { completion_tokens: counter }
thresholds:
  - p95(first_event chat) < 2s          # time to first token
  - mean(event_gap chat) < 100ms        # inter-token latency
  - median(events_per_s chat) > 10      # tokens per second, as one user sees them
users:
  Chatter:
    wait_time: 100ms..500ms
    tasks:
      ask:
        - post: /v1/chat/completions
          name: chat
          json:
            model: mock
            messages: [ { role: user, content: "Tell me about the number {{ random_int(1, 1000) }}." } ]
            max_tokens: 32
            stream: true
            stream_options: { include_usage: true }
          stream:
            format: sse
            # Chunks with text: not the role, the finish reason, the usage or [DONE].
            filter: { json: { "$.choices[0].delta.content": { regex: "(?s).+" } } }
            until: { equals: "[DONE]" }
            fail_on: { json: { $.error: { exists: true } } }
            idle_timeout: 30s
          extract: { tokens: $.usage.completion_tokens }
        - record: { completion_tokens: "{{ tokens }}" }
