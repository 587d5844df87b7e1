#include "node/compliance/report.h"

#include <algorithm>
#include <utility>

#include "core/audit/record.h"

namespace quadraft::node {
namespace {

using ProtoReport = proto::AuditReport;

template <typename Rows, typename Describe>
std::string ReportListJson(const Rows& rows, Describe describe) {
  std::string text;
  for (const auto& row : rows) StrAppend(&text, text.empty() ? "" : ",\n ", describe(row).Text());
  return StrCat("[", text, "]");
}

JsonObject UseJson(const ProtoReport::Use& use) {
  JsonObject out;
  AddEscaped(&out, "user", use.user());
  AddEscaped(&out, "purpose", use.purpose());
  AddEscaped(&out, "action", use.action());
  out.AddRaw("certain", use.certain() ? "true" : "false");
  out.Add("requests", uint64_t{use.requests()});
  out.Add("without_tls", uint64_t{use.without_tls()});
  AddEscaped(&out, "first", use.first());
  AddEscaped(&out, "last", use.last());
  return out;
}

JsonObject ReportEventJson(const ProtoReport::Event& event) {
  JsonObject out;
  AddEscaped(&out, "section", event.section());
  AddEscaped(&out, "time", event.time());
  out.Add("node", uint64_t{event.node()});
  AddEscaped(&out, "user", event.user());
  AddEscaped(&out, "what", event.what());
  return out;
}

JsonObject GapJson(const ProtoReport::Gap& gap) {
  JsonObject out;
  if (gap.node() != 0) out.Add("node", uint64_t{gap.node()});
  if (!gap.since().empty()) AddEscaped(&out, "since", gap.since());
  if (!gap.until().empty()) AddEscaped(&out, "until", gap.until());
  AddEscaped(&out, "why", gap.why());
  return out;
}

JsonObject CertificateJson(const ProtoReport::Certificate& certificate) {
  JsonObject out;
  AddEscaped(&out, "name", certificate.name());
  AddEscaped(&out, "ends", certificate.ends());
  return out;
}

JsonObject ReportNodeJson(const ProtoReport::Node& node) {
  JsonObject out;
  out.Add("node", uint64_t{node.id()});
  AddEscaped(&out, "audit", node.audit());
  out.Add("records", uint64_t{node.records()});
  out.AddRaw("verified", node.verified() ? "true" : "false");
  out.AddRaw("certificates", ReportListJson(node.certificates(), CertificateJson));
  return out;
}

JsonObject HeldRightJson(const HeldRight& held) {
  JsonObject out;
  AddEscaped(&out, "account", held.account);
  AddEscaped(&out, "right", held.right);
  return out;
}

}  // namespace

void AddEscaped(JsonObject* object, std::string_view key, std::string_view text) {
  std::string quoted;
  audit::AppendQuoted(&quoted, text);
  object->AddRaw(key, quoted);
}

void ReportSum::Add(const ProtoReport& part) {
  for (const ProtoReport::Use& use : part.uses()) AddUse(use);
  for (const ProtoReport::Event& event : part.events()) AddEvent(event);
  for (const ProtoReport::Gap& gap : part.gaps())
    AddGap(NodeId(gap.node()), gap.why(), gap.since(), gap.until());
  for (const ProtoReport::Node& node : part.nodes()) AddNode(node);
}

void ReportSum::AddUse(const ProtoReport::Use& use) {
  UseKey key(use.user(), use.purpose(), use.action(), !use.certain());
  const auto known = uses_.find(key);
  if (known == uses_.end()) {
    overflows_ |= uses_.size() == kUsesMax;
    if (uses_.size() < kUsesMax) uses_.emplace(std::move(key), use);
    return;
  }
  ProtoReport::Use& sum = known->second;
  sum.set_requests(sum.requests() + use.requests());
  sum.set_without_tls(sum.without_tls() + use.without_tls());
  if (use.first() < sum.first()) sum.set_first(use.first());
  if (use.last() > sum.last()) sum.set_last(use.last());
}

void ReportSum::AddEvent(ProtoReport::Event event) {
  const bool fits = static_cast<size_t>(rest_.events_size()) < kEventsMax;
  overflows_ |= !fits;
  if (fits) *rest_.add_events() = std::move(event);
}

void ReportSum::AddGap(NodeId node, std::string_view why, std::string since, std::string until) {
  if (static_cast<size_t>(rest_.gaps_size()) >= kGapsMax) {
    overflows_ = true;
    return;
  }
  ProtoReport::Gap& gap = *rest_.add_gaps();
  gap.set_node(node.value());
  gap.set_why(std::string(why));
  gap.set_since(std::move(since));
  gap.set_until(std::move(until));
}

void ReportSum::AddNode(ProtoReport::Node node) { *rest_.add_nodes() = std::move(node); }

ProtoReport ReportSum::Take() {
  ProtoReport report = std::move(rest_);
  for (auto& [key, use] : uses_) *report.add_uses() = std::move(use);
  const auto sort = [](auto* rows, auto key) {
    std::stable_sort(rows->begin(), rows->end(),
                     [key](const auto& a, const auto& b) { return key(a) < key(b); });
  };
  sort(report.mutable_events(),
       [](const ProtoReport::Event& event) { return std::string_view(event.time()); });
  sort(report.mutable_gaps(), [](const ProtoReport::Gap& gap) { return gap.node(); });
  sort(report.mutable_nodes(), [](const ProtoReport::Node& node) { return node.id(); });
  if (overflows_) {
    report.add_gaps()->set_why(StrCat("a report holds at most ", kUsesMax, " uses, ", kEventsMax,
                                      " events and ", kGapsMax, " gaps; ask for a shorter period"));
  }
  return report;
}

std::string ReportJson(const proto::ScanQuestion& question, const ProtoReport& report,
                       const std::vector<HeldRight>& rights) {
  JsonObject out;
  AddEscaped(&out, "graph", question.graph().empty() ? "default" : question.graph());
  out.Add("since", audit::TimeText(WallTime{question.since_us()}));
  if (question.until_us() != kOpenReportEndUs)
    out.Add("until", audit::TimeText(WallTime{question.until_us()}));
  out.AddRaw("complete", report.gaps().empty() ? "true" : "false");
  out.AddRaw("uses", ReportListJson(report.uses(), UseJson));
  out.AddRaw("rights", ReportListJson(rights, HeldRightJson));
  out.AddRaw("events", ReportListJson(report.events(), ReportEventJson));
  out.AddRaw("nodes", ReportListJson(report.nodes(), ReportNodeJson));
  out.AddRaw("gaps", ReportListJson(report.gaps(), GapJson));
  return out.Text();
}

}  // namespace quadraft::node
