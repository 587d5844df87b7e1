# The rules of language_test.yml.
groups:
  - name: language
    rules:
      - {alert: Waits, expr: flag == 1, for: 2m}
      - {alert: Lingers, expr: flag == 1, keep_firing_for: 2m}
      - alert: Texts
        expr: number
        labels: {copy: 'of {{ $labels.instance }}'}
        annotations:
          plain: '{{ $value }} at {{ $labels.instance }}{{ .Labels.none }} {{ $labels }}'
          human: '{{ $value | humanize }} {{ humanize1024 .Value }} {{ $value | humanizeDuration }} {{ $value | humanizePercentage }}'
          formats: '{{ printf "%.2f %8.1e %g %s%%" $value $value $value $labels.instance | toUpper }} {{ "a b&c" | urlquery }}'
          choice: '{{ if gt $value 100.0 }}large{{ else if eq (toLower $labels.instance) "b" -}}  b  {{- else }}small{{ end }}'
