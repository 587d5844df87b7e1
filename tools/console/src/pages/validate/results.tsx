// Shows the results of a validation as a table that can be sorted.
import type { JSX } from "preact";
import { useMemo, useState } from "preact/hooks";
import type { Term } from "../../api/sparql";
import { TermView } from "../../ui/term";
import { type Cell, VirtualTable } from "../../ui/virtual_table";
import { copyText } from "../query/copy";
import type { Result } from "./report";

const columns: { title: string; width: number; field: keyof Result }[] = [
  { title: "Severity", width: 11, field: "severity" },
  { title: "Focus node", width: 26, field: "focus" },
  { title: "Path", width: 18, field: "path" },
  { title: "Value", width: 18, field: "value" },
  { title: "Constraint", width: 14, field: "component" },
  { title: "Message", width: 44, field: "message" },
];

function textOf(result: Result, column: number): string {
  const value = result[columns[column]!.field];
  return typeof value === "string" ? value : (value?.value ?? "");
}

function Content({ value }: { value: string | Term | undefined }): JSX.Element {
  // The reader of N-Triples leaves a triple term as its text.
  if (typeof value === "object" && value.type === "triple") return <Content value={value.value} />;
  return typeof value === "string" ? <bdi title={value}>{value}</bdi> : <TermView term={value} />;
}

export function Results({ results }: { results: Result[] }): JSX.Element {
  const [chosen, choose] = useState<Cell>();
  const [sorted, setSorted] = useState<{ column: number; down: boolean }>();
  const rows = useMemo(() => {
    if (!sorted) return results;
    const { compare } = new Intl.Collator(undefined, { numeric: true });
    return [...results].sort((a, b) => compare(textOf(a, sorted.column), textOf(b, sorted.column)) * (sorted.down ? -1 : 1));
  }, [results, sorted]);
  return (
    <div class="report">
      <VirtualTable
        label="Validation results" count={rows.length} columns={columns} chosen={chosen} choose={choose} sorted={sorted}
        cell={(row, column) => <Content value={rows[row]![columns[column]!.field]} />}
        copy={({ row, column }) => void copyText(textOf(rows[row]!, column))}
        sort={(column) => setSorted({ column, down: sorted?.column === column && !sorted.down })}
      />
    </div>
  );
}
