#include "tools/cli/protection/compliance_report.h"

#include <nlohmann/json.hpp>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/strings.h"
#include "core/rdf/text.h"
#include "tools/cli/common/json_output.h"

namespace quadraft::cli {
namespace {

using ReportTable = std::vector<std::vector<std::string>>;

std::string ReportCell(const nlohmann::json& row, const char* name) {
  if (row.contains(name) && row[name].is_boolean()) return row[name] == true ? "yes" : "no";
  return rdf::Visible(TextAt(row, name));
}

// Leaves out the fraction of the second.
std::string ReportTime(const nlohmann::json& row, const char* name) {
  const std::string time = ReportCell(row, name);
  const size_t dot = time.find('.');
  return dot == std::string::npos ? time : time.substr(0, dot) + "Z";
}

void PrintReportSection(std::ostream& out, std::string_view title, const ReportTable& table) {
  out << "\n" << title << (table.size() == 1 ? ": none\n" : "\n");
  if (table.size() > 1) PrintTable(out, table);
}

ReportTable UsesTable(const nlohmann::json& report) {
  ReportTable table = {{"USER", "PURPOSE", "ACTION", "REQUESTS", "WITHOUT TLS", "FIRST", "LAST"}};
  for (const nlohmann::json& use : ArrayAt(report, "uses")) {
    const std::string_view doubt = ReportCell(use, "certain") == "yes" ? "" : "perhaps ";
    table.push_back({ReportCell(use, "user"), ReportCell(use, "purpose"),
                     StrCat(doubt, ReportCell(use, "action")), ReportCell(use, "requests"),
                     ReportCell(use, "without_tls"), ReportTime(use, "first"),
                     ReportTime(use, "last")});
  }
  return table;
}

ReportTable EventsTable(const nlohmann::json& report, std::string_view section) {
  ReportTable table = {{"TIME", "NODE", "USER", "WHAT"}};
  for (const nlohmann::json& event : ArrayAt(report, "events")) {
    if (ReportCell(event, "section") != section) continue;
    table.push_back({ReportTime(event, "time"), ReportCell(event, "node"),
                     ReportCell(event, "user"), ReportCell(event, "what")});
  }
  return table;
}

ReportTable AuditedNodesTable(const nlohmann::json& report) {
  ReportTable table = {{"NODE", "AUDIT", "RECORDS", "VERIFIED", "TLS CERTIFICATES"}};
  for (const nlohmann::json& node : ArrayAt(report, "nodes")) {
    std::string certificates;
    for (const nlohmann::json& certificate : ArrayAt(node, "certificates")) {
      StrAppend(&certificates, certificates.empty() ? "" : ", ", ReportCell(certificate, "name"),
                " until ", ReportCell(certificate, "ends"));
    }
    table.push_back({ReportCell(node, "node"), ReportCell(node, "audit"),
                     ReportCell(node, "records"), ReportCell(node, "verified"),
                     certificates.empty() ? "none" : certificates});
  }
  return table;
}

}  // namespace

void PrintAuditReport(std::ostream& out, const nlohmann::json& report) {
  out << "Graph " << ReportCell(report, "graph") << ", from " << ReportTime(report, "since")
      << " until " << (report.contains("until") ? ReportTime(report, "until") : "now") << "\n";
  PrintReportSection(out, "Reads and changes", UsesTable(report));
  const ReportTable rights =
      TableOf(ArrayAt(report, "rights"), {{"ACCOUNT", "account"}, {"RIGHT", "right"}}, ReportCell);
  PrintReportSection(out, "Present rights", rights);
  PrintReportSection(out, "Changes of rights", EventsTable(report, "grants"));
  PrintReportSection(out, "Erasures", EventsTable(report, "erasures"));
  PrintReportSection(out, "Changes of keys", EventsTable(report, "keys"));
  PrintReportSection(out, "Changes of TLS", EventsTable(report, "tls"));
  PrintReportSection(out, "Nodes", AuditedNodesTable(report));
  const std::string gaps = AuditGapsText(report);
  out << (gaps.empty() ? "\nThe report is complete.\n" : "\nMissing\n") << gaps << std::flush;
}

std::string AuditGapsText(const nlohmann::json& report) {
  std::string text;
  for (const nlohmann::json& gap : ArrayAt(report, "gaps")) {
    text += gap.contains("node") ? StrCat("  node ", ReportCell(gap, "node")) : "  the cluster";
    if (gap.contains("since")) StrAppend(&text, " from ", ReportTime(gap, "since"));
    if (gap.contains("until")) StrAppend(&text, " until ", ReportTime(gap, "until"));
    StrAppend(&text, ": ", ReportCell(gap, "why"), "\n");
  }
  return text;
}

}  // namespace quadraft::cli
