# The language of rules. Both `promtool test rules` and promtool_test.cc run this file; the expected
# values are those that Prometheus 2.42 gives.
rule_files: [language.yml]
evaluation_interval: 1m

tests:
  - name: expressions, times and templates
    interval: 1m
    input_series:
      - {series: 'size{instance="a",zone="east"}', values: '10+2x10'}
      - {series: 'size{instance="b",zone="east"}', values: '5 9 3 3 8 20 1 4 4 6 7'}
      - {series: 'size{instance="c",zone="west"}', values: '25x10'}
      - {series: 'limit{instance="a",zone="east"}', values: '20x10'}
      - {series: 'limit{instance="b"}', values: '50x10'}
      - {series: 'info{zone="east",owner="ops"}', values: '2x10'}
      - {series: 'hits{instance="a"}', values: '0+60x5 10+30x4'}
      - {series: 'hits{instance="b"}', values: '_x7 2+50x3'}
      - {series: 'gone', values: '1+1x4 stale'}
      - {series: 'gaps{instance="a"}', values: '1x6'}
      - {series: 'gaps{instance="b"}', values: '1x3'}
      - {series: 'took_bucket{le="0.1"}', values: '0+5x10'}
      - {series: 'took_bucket{le="1"}', values: '0+9x10'}
      - {series: 'took_bucket{le="+Inf"}', values: '0+10x10'}
      - {series: 'flag', values: '0 1 1 0 1 1 1 0 0 0 0'}
      - {series: 'number{instance="a"}', values: '1234567'}
      - {series: 'number{instance="b"}', values: '0.000012345'}
      - {series: 'number{instance="c"}', values: '0'}
      - {series: 'number{instance="d"}', values: '-3725.5'}
      - {series: 'number{instance="e"}', values: '59.5'}
    promql_expr_test:
      - {expr: '1 + 2 * 3 - 4 / 8', eval_time: 10m, exp_samples: [{labels: '{}', value: 6.5}]}
      - {expr: '2 ^ 3 ^ 2 - -2 ^ 2', eval_time: 10m, exp_samples: [{labels: '{}', value: 516}]}
      - {expr: '7 % 4 + 1e3 + .5', eval_time: 10m, exp_samples: [{labels: '{}', value: 1003.5}]}
      - {expr: '(1 < bool 2) + time()', eval_time: 10m, exp_samples: [{labels: '{}', value: 601}]}
      - {expr: 'size', eval_time: 10m, exp_samples: [
          {labels: 'size{instance="a", zone="east"}', value: 30},
          {labels: 'size{instance="b", zone="east"}', value: 7},
          {labels: 'size{instance="c", zone="west"}', value: 25}]}
      - {expr: 'size{instance!="a"}', eval_time: 10m, exp_samples: [
          {labels: 'size{instance="b", zone="east"}', value: 7},
          {labels: 'size{instance="c", zone="west"}', value: 25}]}
      - {expr: 'size{instance=~"a|c", zone!~"w.*"}', eval_time: 10m, exp_samples: [{labels: 'size{instance="a", zone="east"}', value: 30}]}
      - {expr: 'size{nothing=""} offset 2m', eval_time: 10m, exp_samples: [
          {labels: 'size{instance="a", zone="east"}', value: 26},
          {labels: 'size{instance="b", zone="east"}', value: 4},
          {labels: 'size{instance="c", zone="west"}', value: 25}]}
      - {expr: 'gone', eval_time: 10m, exp_samples: []}
      - {expr: 'gone offset 6m', eval_time: 10m, exp_samples: [{labels: 'gone{}', value: 5}]}
      - {expr: 'gaps', eval_time: 10m, exp_samples: [{labels: 'gaps{instance="a"}', value: 1}]}
      - {expr: '-size', eval_time: 10m, exp_samples: [
          {labels: '{instance="a", zone="east"}', value: -30},
          {labels: '{instance="b", zone="east"}', value: -7},
          {labels: '{instance="c", zone="west"}', value: -25}]}
      - {expr: 'size > 20', eval_time: 10m, exp_samples: [
          {labels: 'size{instance="a", zone="east"}', value: 30},
          {labels: 'size{instance="c", zone="west"}', value: 25}]}
      - {expr: '20 > size', eval_time: 10m, exp_samples: [{labels: 'size{instance="b", zone="east"}', value: 7}]}
      - {expr: 'size >= bool 25', eval_time: 10m, exp_samples: [
          {labels: '{instance="a", zone="east"}', value: 1},
          {labels: '{instance="b", zone="east"}', value: 0},
          {labels: '{instance="c", zone="west"}', value: 1}]}
      - {expr: '100 / size', eval_time: 10m, exp_samples: [
          {labels: '{instance="a", zone="east"}', value: 3.3333333333333335},
          {labels: '{instance="b", zone="east"}', value: 14.285714285714286},
          {labels: '{instance="c", zone="west"}', value: 4}]}
      - {expr: 'size / limit', eval_time: 10m, exp_samples: [{labels: '{instance="a", zone="east"}', value: 1.5}]}
      - {expr: 'size > limit', eval_time: 10m, exp_samples: [{labels: 'size{instance="a", zone="east"}', value: 30}]}
      - {expr: 'size < ignoring (zone) limit', eval_time: 10m, exp_samples: [{labels: 'size{instance="b"}', value: 7}]}
      - {expr: 'size <= on (instance) limit', eval_time: 10m, exp_samples: [{labels: '{instance="b"}', value: 7}]}
      - {expr: 'size != bool on (instance) limit', eval_time: 10m, exp_samples: [
          {labels: '{instance="a"}', value: 1},
          {labels: '{instance="b"}', value: 1}]}
      - {expr: 'size * on (zone) group_left (owner) info', eval_time: 10m, exp_samples: [
          {labels: '{instance="a", owner="ops", zone="east"}', value: 60},
          {labels: '{instance="b", owner="ops", zone="east"}', value: 14}]}
      - {expr: 'info < on (zone) group_right size', eval_time: 10m, exp_samples: [
          {labels: 'size{instance="a", zone="east"}', value: 2},
          {labels: 'size{instance="b", zone="east"}', value: 2}]}
      - {expr: 'size and limit', eval_time: 10m, exp_samples: [{labels: 'size{instance="a", zone="east"}', value: 30}]}
      - {expr: 'size unless on (instance) limit{instance="a"}', eval_time: 10m, exp_samples: [
          {labels: 'size{instance="b", zone="east"}', value: 7},
          {labels: 'size{instance="c", zone="west"}', value: 25}]}
      - {expr: 'size{instance="a"} or limit', eval_time: 10m, exp_samples: [
          {labels: 'limit{instance="b"}', value: 50},
          {labels: 'size{instance="a", zone="east"}', value: 30}]}
      - {expr: 'size > 20 or size < 10 and limit', eval_time: 10m, exp_samples: [
          {labels: 'size{instance="a", zone="east"}', value: 30},
          {labels: 'size{instance="c", zone="west"}', value: 25}]}
      - {expr: 'sum(size)', eval_time: 10m, exp_samples: [{labels: '{}', value: 62}]}
      - {expr: 'SUM BY (zone) (size)', eval_time: 10m, exp_samples: [
          {labels: '{zone="east"}', value: 37},
          {labels: '{zone="west"}', value: 25}]}
      - {expr: 'avg(size) without (instance)', eval_time: 10m, exp_samples: [
          {labels: '{zone="east"}', value: 18.5},
          {labels: '{zone="west"}', value: 25}]}
      - {expr: 'min(size) + max(size) * count(size)', eval_time: 10m, exp_samples: [{labels: '{}', value: 97}]}
      - {expr: 'round(stddev(size) + stdvar(size), 0.001)', eval_time: 10m, exp_samples: [{labels: '{}', value: 107.433}]}
      - {expr: 'group by (zone) (size)', eval_time: 10m, exp_samples: [
          {labels: '{zone="east"}', value: 1},
          {labels: '{zone="west"}', value: 1}]}
      - {expr: 'quantile(0.75, size)', eval_time: 10m, exp_samples: [{labels: '{}', value: 27.5}]}
      - {expr: 'topk(2, size)', eval_time: 10m, exp_samples: [
          {labels: 'size{instance="a", zone="east"}', value: 30},
          {labels: 'size{instance="c", zone="west"}', value: 25}]}
      - {expr: 'bottomk by (zone) (1, size)', eval_time: 10m, exp_samples: [
          {labels: 'size{instance="b", zone="east"}', value: 7},
          {labels: 'size{instance="c", zone="west"}', value: 25}]}
      - {expr: 'sum(missing)', eval_time: 10m, exp_samples: []}
      - {expr: 'rate(hits[5m])', eval_time: 10m, exp_samples: [
          {labels: '{instance="a"}', value: 0.43333333333333335},
          {labels: '{instance="b"}', value: 0.5066666666666667}]}
      - {expr: 'increase(hits[7m30s])', eval_time: 10m, exp_samples: [
          {labels: '{instance="a"}', value: 267.85714285714283},
          {labels: '{instance="b"}', value: 152}]}
      - {expr: 'increase(hits[1h])', eval_time: 10m, exp_samples: [
          {labels: '{instance="a"}', value: 430},
          {labels: '{instance="b"}', value: 152}]}
      - {expr: 'rate(hits[30s])', eval_time: 10m, exp_samples: []}
      - {expr: 'rate(hits[3m] offset 4m)', eval_time: 10m, exp_samples: [{labels: '{instance="a"}', value: 0.7222222222222222}]}
      - {expr: 'irate(hits[5m] offset 4m)', eval_time: 10m, exp_samples: [{labels: '{instance="a"}', value: 0.16666666666666666}]}
      - {expr: 'resets(hits[10m])', eval_time: 10m, exp_samples: [
          {labels: '{instance="a"}', value: 1},
          {labels: '{instance="b"}', value: 0}]}
      - {expr: 'delta(size[4m20s])', eval_time: 10m, exp_samples: [
          {labels: '{instance="a", zone="east"}', value: 8.666666666666666},
          {labels: '{instance="b", zone="east"}', value: 6.5},
          {labels: '{instance="c", zone="west"}', value: 0}]}
      - {expr: 'idelta(size[5m])', eval_time: 10m, exp_samples: [
          {labels: '{instance="a", zone="east"}', value: 2},
          {labels: '{instance="b", zone="east"}', value: 1},
          {labels: '{instance="c", zone="west"}', value: 0}]}
      - {expr: 'changes(size[10m])', eval_time: 10m, exp_samples: [
          {labels: '{instance="a", zone="east"}', value: 10},
          {labels: '{instance="b", zone="east"}', value: 8},
          {labels: '{instance="c", zone="west"}', value: 0}]}
      - {expr: 'deriv(size[10m])', eval_time: 10m, exp_samples: [
          {labels: '{instance="a", zone="east"}', value: 0.03333333333333333},
          {labels: '{instance="b", zone="east"}', value: -0.0006060606060606061},
          {labels: '{instance="c", zone="west"}', value: 0}]}
      - {expr: 'predict_linear(size[10m], 3600)', eval_time: 10m, exp_samples: [
          {labels: '{instance="a", zone="east"}', value: 150},
          {labels: '{instance="b", zone="east"}', value: 4},
          {labels: '{instance="c", zone="west"}', value: 25}]}
      - {expr: 'avg_over_time(size[5m])', eval_time: 10m, exp_samples: [
          {labels: '{instance="a", zone="east"}', value: 25},
          {labels: '{instance="b", zone="east"}', value: 7},
          {labels: '{instance="c", zone="west"}', value: 25}]}
      - {expr: 'max_over_time(size[5m]) - min_over_time(size[5m])', eval_time: 10m, exp_samples: [
          {labels: '{instance="a", zone="east"}', value: 10},
          {labels: '{instance="b", zone="east"}', value: 19},
          {labels: '{instance="c", zone="west"}', value: 0}]}
      - {expr: 'sum_over_time(gone[10m]) / count_over_time(gone[10m])', eval_time: 10m, exp_samples: [{labels: '{}', value: 3}]}
      - {expr: 'last_over_time(gone[10m])', eval_time: 10m, exp_samples: [{labels: 'gone{}', value: 5}]}
      - {expr: 'present_over_time(gaps[10m])', eval_time: 10m, exp_samples: [
          {labels: '{instance="a"}', value: 1},
          {labels: '{instance="b"}', value: 1}]}
      - {expr: 'quantile_over_time(0.9, size[10m])', eval_time: 10m, exp_samples: [
          {labels: '{instance="a", zone="east"}', value: 28},
          {labels: '{instance="b", zone="east"}', value: 9},
          {labels: '{instance="c", zone="west"}', value: 25}]}
      - {expr: 'stddev_over_time(size[10m]) + stdvar_over_time(size[10m])', eval_time: 10m, exp_samples: [
          {labels: '{instance="a", zone="east"}', value: 46.324555320336756},
          {labels: '{instance="b", zone="east"}', value: 28.552771800250113},
          {labels: '{instance="c", zone="west"}', value: 0}]}
      - {expr: 'max_over_time(rate(hits[2m])[7m:45s])', eval_time: 10m, exp_samples: [
          {labels: '{instance="a"}', value: 1},
          {labels: '{instance="b"}', value: 0.8333333333333334}]}
      - {expr: 'count_over_time(sum(size)[5m:] offset 90s)', eval_time: 10m, exp_samples: [{labels: '{}', value: 5}]}
      - {expr: 'absent(size)', eval_time: 10m, exp_samples: []}
      - {expr: 'absent(missing{job="x", zone=~"y"})', eval_time: 10m, exp_samples: [{labels: '{job="x"}', value: 1}]}
      - {expr: 'absent(sum(missing{job="x"}))', eval_time: 10m, exp_samples: [{labels: '{}', value: 1}]}
      - {expr: 'absent_over_time(gone[2m])', eval_time: 10m, exp_samples: [{labels: '{}', value: 1}]}
      - {expr: 'absent_over_time(gone[8m])', eval_time: 10m, exp_samples: []}
      - {expr: 'abs(-size) + ceil(size / 7) + floor(size / 9) + sqrt(size)', eval_time: 10m, exp_samples: [
          {labels: '{instance="a", zone="east"}', value: 43.47722557505166},
          {labels: '{instance="b", zone="east"}', value: 10.64575131106459},
          {labels: '{instance="c", zone="west"}', value: 36}]}
      - {expr: 'round(size / 2) + round(size, 20)', eval_time: 10m, exp_samples: [
          {labels: '{instance="a", zone="east"}', value: 55},
          {labels: '{instance="b", zone="east"}', value: 4},
          {labels: '{instance="c", zone="west"}', value: 33}]}
      - {expr: 'clamp(size, 10, 26) + clamp_min(size, 26) + clamp_max(size, 9)', eval_time: 10m, exp_samples: [
          {labels: '{instance="a", zone="east"}', value: 65},
          {labels: '{instance="b", zone="east"}', value: 43},
          {labels: '{instance="c", zone="west"}', value: 60}]}
      - {expr: 'clamp(size, 2, 1)', eval_time: 10m, exp_samples: []}
      - {expr: 'scalar(sum(size))', eval_time: 10m, exp_samples: [{labels: '{}', value: 62}]}
      - {expr: 'scalar(size) == bool scalar(size)', eval_time: 10m, exp_samples: [{labels: '{}', value: 0}]}
      - {expr: 'minute() + hour() + day_of_week()', eval_time: 10m, exp_samples: [{labels: '{}', value: 14}]}
      - {expr: 'hour(vector(1798161578)) * 1000 + minute(vector(1798161578)) * 10 + day_of_week(vector(1798161578))', eval_time: 10m, exp_samples: [{labels: '{}', value: 1195}]}
      - {expr: 'histogram_quantile(0.2, took_bucket)', eval_time: 10m, exp_samples: [{labels: '{}', value: 0.04000000000000001}]}
      - {expr: 'histogram_quantile(0.8, sum by (le) (rate(took_bucket[5m])))', eval_time: 10m, exp_samples: [{labels: '{}', value: 0.7750000000000001}]}
      - {expr: 'histogram_quantile(0.999, took_bucket)', eval_time: 10m, exp_samples: [{labels: '{}', value: 1}]}
      - {expr: 'histogram_quantile(0.5, took_bucket{le!="+Inf"}) > 0', eval_time: 10m, exp_samples: []}
      - {expr: 'label_replace(size, "side", "${1}_$rest$$", "zone", "(e)(?P<rest>.*)")', eval_time: 10m, exp_samples: [
          {labels: 'size{instance="a", side="e_ast$", zone="east"}', value: 30},
          {labels: 'size{instance="b", side="e_ast$", zone="east"}', value: 7},
          {labels: 'size{instance="c", zone="west"}', value: 25}]}
      - {expr: 'label_replace(size, "zone", "", "instance", `a`) # A comment.', eval_time: 10m, exp_samples: [
          {labels: 'size{instance="a"}', value: 30},
          {labels: 'size{instance="b", zone="east"}', value: 7},
          {labels: 'size{instance="c", zone="west"}', value: 25}]}
      - {expr: 'ALERTS{alertname!="Texts"}', eval_time: 1m, exp_samples: [
          {labels: 'ALERTS{alertname="Lingers", alertstate="firing"}', value: 1},
          {labels: 'ALERTS{alertname="Waits", alertstate="pending"}', value: 1}]}
      - {expr: 'ALERTS{alertname!="Texts"}', eval_time: 3m, exp_samples: [{labels: 'ALERTS{alertname="Lingers", alertstate="firing"}', value: 1}]}
      - {expr: 'ALERTS{alertname!="Texts"}', eval_time: 5m, exp_samples: [
          {labels: 'ALERTS{alertname="Lingers", alertstate="firing"}', value: 1},
          {labels: 'ALERTS{alertname="Waits", alertstate="pending"}', value: 1}]}
      - {expr: 'ALERTS{alertname!="Texts"}', eval_time: 6m, exp_samples: [
          {labels: 'ALERTS{alertname="Lingers", alertstate="firing"}', value: 1},
          {labels: 'ALERTS{alertname="Waits", alertstate="firing"}', value: 1}]}
      - {expr: 'ALERTS{alertname!="Texts"}', eval_time: 8m, exp_samples: [{labels: 'ALERTS{alertname="Lingers", alertstate="firing"}', value: 1}]}
      - {expr: 'ALERTS{alertname!="Texts"}', eval_time: 9m, exp_samples: []}
    alert_rule_test:
      - eval_time: 0m
        alertname: Texts
        exp_alerts:
          - exp_labels: {copy: of a, instance: a}
            exp_annotations:
              choice: 'large'
              formats: '1234567.00  1.2E+06 1.234567E+06 A% a+b%26c'
              human: '1.235M 1.177Mi 14d 6h 56m 7s 1.235e+08%'
              plain: '1.234567e+06 at a map[__name__:number instance:a]'
          - exp_labels: {copy: of b, instance: b}
            exp_annotations:
              choice: 'b'
              formats: '0.00  1.2E-05 1.2345E-05 B% a+b%26c'
              human: '12.35u 1.234e-05 12.35us 0.001234%'
              plain: '1.2345e-05 at b map[__name__:number instance:b]'
          - exp_labels: {copy: of c, instance: c}
            exp_annotations:
              choice: 'small'
              formats: '0.00  0.0E+00 0 C% a+b%26c'
              human: '0 0 0s 0%'
              plain: '0 at c map[__name__:number instance:c]'
          - exp_labels: {copy: of d, instance: d}
            exp_annotations:
              choice: 'small'
              formats: '-3725.50 -3.7E+03 -3725.5 D% a+b%26c'
              human: '-3.725k -3.638ki -1h 2m 5s -3.726e+05%'
              plain: '-3725.5 at d map[__name__:number instance:d]'
          - exp_labels: {copy: of e, instance: e}
            exp_annotations:
              choice: 'small'
              formats: '59.50  6.0E+01 59.5 E% a+b%26c'
              human: '59.5 59.5 59.5s 5950%'
              plain: '59.5 at e map[__name__:number instance:e]'
