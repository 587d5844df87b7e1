groups:
  - name: g
    limit: 5
    rules:
      - alert: A
        expr: rate(m{le=~"1|2"}[5m] offset 1s) > 0
        for: 1h30m
        labels: &same {a: '{{ $value | humanize }}'}
        annotations: *same
