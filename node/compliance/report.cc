#include "node/compliance/report.h"

#include <algorithm>
#include <utility>

#include "core/audit/record.h"

namespace quadraft::node {
namespace {

using ProtoReport = proto::AuditReport;

Json UseJson(const ProtoReport::Use& use) {
  return {{"user", EscapedJson(use.user())},     {"purpose", EscapedJson(use.purpose())},
          {"action", EscapedJson(use.action())}, {"certain", use.certain()},
          {"requests", use.requests()},          {"without_tls", use.without_tls()},
          {"first", EscapedJson(use.first())},   {"last", EscapedJson(use.last())}};
}

Json ReportEventJson(const ProtoReport::Event& event) {
  return {{"section", EscapedJson(event.section())},
          {"time", EscapedJson(event.time())},
          {"node", event.node()},
          {"user", EscapedJson(event.user())},
          {"what", EscapedJson(event.what())}};
}

Json GapJson(const ProtoReport::Gap& gap) {
  Json out;
  if (gap.node() != 0) out["node"] = gap.node();
  if (!gap.since().empty()) out["since"] = EscapedJson(gap.since());
  if (!gap.until().empty()) out["until"] = EscapedJson(gap.until());
  out["why"] = EscapedJson(gap.why());
  return out;
}

Json CertificateJson(const ProtoReport::Certificate& certificate) {
  return {{"name", EscapedJson(certificate.name())}, {"ends", EscapedJson(certificate.ends())}};
}

Json ReportNodeJson(const ProtoReport::Node& node) {
  return {{"node", node.id()},
          {"audit", EscapedJson(node.audit())},
          {"records", node.records()},
          {"verified", node.verified()},
          {"certificates", JsonLines(node.certificates(), CertificateJson)}};
}

Json HeldRightJson(const HeldRight& held) {
  return {{"account", EscapedJson(held.account)}, {"right", EscapedJson(held.right)}};
}

}  // namespace

Json EscapedJson(std::string_view text) {
  std::string quoted;
  audit::AppendQuoted(&quoted, text);
  return RawJson(quoted);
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
  Json out = {{"graph", EscapedJson(question.graph().empty() ? "default" : question.graph())},
              {"since", audit::TimeText(WallTime{question.since_us()})}};
  if (question.until_us() != kOpenReportEndUs)
    out["until"] = audit::TimeText(WallTime{question.until_us()});
  out["complete"] = report.gaps().empty();
  out["uses"] = JsonLines(report.uses(), UseJson);
  out["rights"] = JsonLines(rights, HeldRightJson);
  out["events"] = JsonLines(report.events(), ReportEventJson);
  out["nodes"] = JsonLines(report.nodes(), ReportNodeJson);
  out["gaps"] = JsonLines(report.gaps(), GapJson);
  return JsonText(out);
}

}  // namespace quadraft::node
