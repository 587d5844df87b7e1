#include "tools/cli/operations/reports.h"

#include <algorithm>
#include <cmath>
#include <iostream>
#include <string>
#include <vector>

#include "core/diagnosis/texts.h"
#include "tools/cli/admin/placement_client.h"
#include "tools/cli/backup/catalog.h"
#include "tools/cli/common/quantity.h"
#include "tools/cli/common/table.h"
#include "tools/cli/common/terminal.h"

namespace quadraft::cli {
namespace {

using ReportRows = std::vector<std::vector<std::string>>;

std::string SpanText(const nlohmann::json& object, const char* key) {
  return diagnosis::TimeText(RealAt(object, key));
}

// An amount of processor time is shown as a share of what there is.
std::string AmountText(const nlohmann::json& resource, const char* key, bool in_bytes) {
  const double amount = RealAt(resource, key), limit = RealAt(resource, "limit");
  const std::string sign = amount < 0 ? "-" : "";
  if (in_bytes) return sign + diagnosis::BytesText(std::abs(amount));
  return StrCat(sign, diagnosis::NumberText(limit > 0 ? 100 * std::abs(amount) / limit : 0), " %");
}

std::string RunsOutText(const nlohmann::json& resource) {
  if (!resource.contains("per_day")) return "too few samples";
  const double growth = RealAt(resource, "per_day");
  if (!resource.contains("runs_out_s"))
    return growth > 0 && growth <= RealAt(resource, "per_day_error") ? "uncertain" : "not in sight";
  if (NumberAt(resource, "runs_out_s") == 0) return "now";
  return StrCat("in ", SpanText(resource, "runs_out_s"), " (", SpanText(resource, "earliest_s"),
                " to ", SpanText(resource, "latest_s"), ")");
}

void PrintNodeForecasts(const nlohmann::json& nodes) {
  ReportRows rows = {{"NODE", "RESOURCE", "USED", "PEAK", "LIMIT", "PER DAY", "RUNS OUT"}};
  for (const nlohmann::json& node : nodes) {
    for (const std::string name : {"disk", "memory", "processor"}) {
      if (!node.contains(name)) continue;
      const nlohmann::json& use = node[name];
      const auto amount = [&](const char* key) {
        return use.contains(key) ? AmountText(use, key, name != "processor") : "-";
      };
      rows.push_back({TextAt(node, "node"), name, amount("used"), amount("peak"), amount("limit"),
                      amount("per_day"), RunsOutText(use)});
    }
  }
  PrintTable(std::cout, rows);
}

void PrintClusterSizes(const nlohmann::json& sizes) {
  ReportRows rows = {
      {"NODES", "DISKS", "DISKS RUN OUT", "PEAK LOAD", "PROCESSORS RUN OUT", "REQUESTS/S AT MOST"}};
  for (const nlohmann::json& size : sizes) {
    if (!size.contains("disk") || !size.contains("processor")) continue;
    const uint64_t added = NumberAt(size, "added");
    rows.push_back({TextAt(size, "nodes") + (added == 0 ? " (now)" : StrCat(" (+", added, ")")),
                    AmountText(size["disk"], "limit", true), RunsOutText(size["disk"]),
                    AmountText(size["processor"], "peak", false), RunsOutText(size["processor"]),
                    size.contains("requests_per_second")
                        ? diagnosis::NumberText(RealAt(size, "requests_per_second"))
                        : "-"});
  }
  std::cout << "\n";
  PrintTable(std::cout, rows);
}

std::string TaskProgressText(const nlohmann::json& task) {
  const auto amount = [&task](const char* key) {
    return TextAt(task, "unit") == "bytes" ? SizeText(NumberAt(task, key)) : TextAt(task, key);
  };
  if (!task.contains("done") && !task.contains("total")) return "-";
  return StrCat(task.contains("done") ? amount("done") : "?", " of ",
                task.contains("total") ? amount("total") : "?",
                TextAt(task, "unit") == "bytes" ? "" : " " + TextAt(task, "unit"));
}

}  // namespace

void PrintDiagnosis(const nlohmann::json& page) {
  int number = 0;
  for (const nlohmann::json& finding : ArrayAt(page, "findings")) {
    std::cout << ++number << ". " << TextAt(finding, "cause") << ": "
              << Printable(TextAt(finding, "what")) << "\n";
    for (const nlohmann::json& line : ArrayAt(finding, "evidence")) {
      if (line.is_string()) std::cout << "   - " << Printable(line.get<std::string>()) << "\n";
    }
    std::cout << "   " << TextAt(finding, "advice") << "\n   Next: " << TextAt(finding, "command")
              << "\n\n";
  }
  if (number == 0) std::cout << "Nothing is unusual. ";
  constexpr double kBaselineSecondsMin = 150;
  std::cout << "The doctor has examined " << Quantity(NumberAt(page, "nodes"), "node")
            << (RealAt(page, "learned_s") < kBaselineSecondsMin
                    ? ". Some node has only just started, and has no baselines yet.\n"
                    : StrCat(", whose baselines rest on at least ", SpanText(page, "learned_s"),
                             " of samples.\n"));
}

void PrintCapacityForecast(const nlohmann::json& page) {
  PrintNodeForecasts(ArrayAt(page, "nodes"));
  if (!ArrayAt(page, "sizes").empty()) PrintClusterSizes(ArrayAt(page, "sizes"));
  std::cout << "\n";
  if (page.contains("nodes_wanted"))
    std::cout << "The cluster wants " << Quantity(NumberAt(page, "nodes_wanted"), "node") << ".\n";
  for (const nlohmann::json& idle : ArrayAt(page, "idle"))
    std::cout << "Idle: " << TextAt(idle, "what") << "\n";
  double span_s = 0;
  for (const nlohmann::json& node : ArrayAt(page, "nodes"))
    span_s = std::max(span_s, RealAt(node, "span_s"));
  std::cout << "The samples cover " << diagnosis::TimeText(span_s) << ".\n";
}

void PrintEvents(const nlohmann::json& page) {
  ReportRows rows = {{"TIME", "KIND", "EVENT"}};
  for (const nlohmann::json& event : ArrayAt(page, "events")) {
    rows.push_back({TimeText(static_cast<int64_t>(NumberAt(event, "unix_ms"))),
                    TextAt(event, "kind"), TextAt(event, "text")});
  }
  PrintTable(std::cout, rows);
  if (page.contains("next_before"))
    std::cout << "Earlier events: quadraft events --before " << TextAt(page, "next_before") << "\n";
}

void PrintTasks(const nlohmann::json& page) {
  ReportRows rows = {{"ID", "KIND", "NODE", "STARTED", "DONE", "WHAT"}};
  bool any_cancellable = false;
  for (const nlohmann::json& task : ArrayAt(page, "tasks")) {
    const auto started_ms = static_cast<int64_t>(1000 * NumberAt(task, "started"));
    rows.push_back({TextAt(task, "id"), TextAt(task, "kind"), TextAt(task, "node"),
                    started_ms == 0 ? "-" : TimeText(started_ms), TaskProgressText(task),
                    TextAt(task, "what")});
    any_cancellable |= TextAt(task, "cancellable") == "true";
  }
  PrintTable(std::cout, rows);
  if (any_cancellable) std::cout << "`quadraft member cancel ID` restores the earlier members.\n";
  if (ArrayAt(page, "jobs").empty()) return;
  rows = {{"JOB", "STATE", "NODE", "WHAT", "FAILED AT", "OBJECT", "LAST ERROR"}};
  for (const nlohmann::json& job : ArrayAt(page, "jobs")) {
    const auto failed_ms = static_cast<int64_t>(1000 * NumberAt(job, "failed"));
    rows.push_back({TextAt(job, "name"), TextAt(job, "state"), TextAt(job, "node"),
                    TextAt(job, "what"), failed_ms == 0 ? "-" : TimeText(failed_ms),
                    TextAt(job, "key"), TextAt(job, "error")});
  }
  std::cout << "\n";
  PrintTable(std::cout, rows);
}

}  // namespace quadraft::cli
