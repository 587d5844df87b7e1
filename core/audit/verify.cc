#include "core/audit/verify.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "core/audit/record.h"
#include "core/rdf/chars.h"

namespace quadraft::audit {
namespace {

using nlohmann::json;

// Whether a line could have been written by a node, whatever it says. What a crash leaves of a
// sector that was not written could not.
bool IsWritable(std::string_view line) {
  return std::all_of(line.begin(), line.end(),
                     [](char c) { return static_cast<uint8_t>(c) >= 0x20 && c != 0x7F; }) &&
         rdf::FindInvalidUtf8(line) == std::string_view::npos;
}

uint64_t NumberOf(const json& object, const char* name) {
  const auto found = object.find(name);
  return found != object.end() && found->is_number_unsigned() ? found->get<uint64_t>() : 0;
}

std::string TextOf(const json& object, const char* name) {
  const auto found = object.find(name);
  return found != object.end() && found->is_string() ? found->get<std::string>() : std::string();
}

std::string RecordsText(uint64_t from, uint64_t to) {
  return from == to ? StrCat("record ", from, " is") : StrCat("records ", from, " to ", to, " are");
}

}  // namespace

std::string Verifier::Finding::Text() const {
  return file.empty() ? what : StrCat(file, ":", line, ": ", what);
}

void Verifier::BeginFile(std::string name) {
  EndFile();
  if (report_.torn && !report_.bad)
    Blame(*report_.torn, "this was damaged: a crash harms only the end of the newest file");
  at_ = {.file = std::move(name)};
}

void Verifier::Feed(std::string_view bytes) {
  while (!report_.bad && !bytes.empty()) {
    const size_t end = bytes.find('\n');
    const std::string_view piece = bytes.substr(0, end);
    // What is too long for a record needs no more memory to be found wrong.
    if (partial_.size() <= kLineBytesMax) partial_ += piece;
    if (end == std::string_view::npos) return;
    OnLine(std::exchange(partial_, {}), /*finished=*/true);
    bytes.remove_prefix(end + 1);
  }
}

void Verifier::EndFile() {
  if (!partial_.empty()) OnLine(std::exchange(partial_, {}), /*finished=*/false);
}

Verifier::Report Verifier::Finish() {
  EndFile();
  if (gap_ && !report_.bad)
    Blame(gap_->at, StrCat(RecordsText(gap_->from, gap_->to), " missing before this one"));
  if (unexplained_ && !report_.bad)
    Blame(unexplained_->at, StrCat(RecordsText(unexplained_->from, unexplained_->to),
                                   " missing, and the log does not say that it removed them"));
  if (!report_.bad) FinishKnown();
  if (!report_.bad) FinishUnsigned();
  return std::move(report_);
}

void Verifier::OnLine(std::string_view line, bool finished) {
  ++at_.line;
  if (report_.bad) return;
  const std::optional<Link> link = finished ? ReadLink(line) : std::nullopt;
  if (gap_) return LookForMissing(link);
  if (report_.torn) {
    // A head is written once all before it is durable.
    if (link && link->event == kHeadEvent && link->n > report_.end.n)
      Blame(*report_.torn, "this was damaged: records that were written later are whole");
    return;
  }
  if (!link) return OnUnread(line, finished);
  if (link->n >= options_.first) OnRecord(line, *link);
}

void Verifier::OnUnread(std::string_view line, bool finished) {
  if (report_.records == 0 && options_.first > 1) return;  // It may be an earlier one.
  const uint64_t n = report_.end.n + 1;
  if (finished && IsWritable(line))
    return Blame(at_, StrCat("record ", n, " was changed: its hash does not match its content"));
  report_.torn = at_;
  report_.torn->what = StrCat("record ", n, " was not written to its end");
}

void Verifier::OnRecord(std::string_view line, const Link& link) {
  ChainEnd& end = report_.end;
  if (report_.records == 0) {
    OnFirst(line, link);
  } else if (link.n <= end.n) {
    return Blame(at_, StrCat("record ", link.n, " comes after record ", end.n));
  } else if (link.n > end.n + 1) {
    gap_ = {.from = end.n + 1, .to = link.n - 1, .at = at_};
    return;
  } else if (link.prev != end.hash) {
    return Blame(before_, StrCat("record ", end.n, " was changed, and its hash recomputed: record ",
                                 link.n, " has a different hash for it"));
  }
  if (report_.bad) return;
  CompareWithKnown(link);
  end = {.n = link.n, .hash = std::string(link.hash)};
  before_ = at_;
  ++report_.records;
  last_time_ = ReadTimeText(link.time).value_or(last_time_);
  if (report_.since_head++ == 0) {
    unsigned_ = at_;
    unsigned_since_ = last_time_;
  }
  if (report_.bad || link.event == kRequestEvent) return;
  if (link.event == kHeadEvent) return OnHead(line);
  OnEvent(line, link);
}

void Verifier::OnFirst(std::string_view line, const Link& link) {
  const json object = json::parse(line, nullptr, /*allow_exceptions=*/false);
  if (!object.is_object()) return Blame(at_, "this is not a record of an audit log");
  node_ = NodeId(NumberOf(object, "node"));
  if (link.n == 1 && link.prev != ChainEnd().hash)
    return Blame(at_, "record 1 names a record before it, and there can be none");
  if (link.n > options_.first) unexplained_ = {.from = options_.first, .to = link.n - 1, .at = at_};
}

void Verifier::OnHead(std::string_view line) {
  const auto head = Head::Parse(line);
  if (!head.ok()) return Blame(at_, Message(head.status()));
  std::vector<std::string>& keys = options_.keys;
  if (keys.empty()) keys.push_back(head->key);
  if (std::find(keys.begin(), keys.end(), head->key) == keys.end())
    return Blame(
        at_, StrCat("this head is signed with the key ", head->key, ", not with ", keys.front()));
  ++report_.heads;
  report_.since_head = 0;
  report_.key = head->key;
}

void Verifier::OnEvent(std::string_view line, const Link& link) {
  const json object = json::parse(line, nullptr, /*allow_exceptions=*/false);
  if (!object.is_object()) return Blame(at_, "this is not a record of an audit log");
  if (link.event == kMissingEvent) {
    report_.unrecorded += NumberOf(object, "requests");
  } else if (link.event == kMendedEvent) {
    ++report_.mended;
  } else if (link.event == kBrokenEvent) {
    Blame(at_, StrCat("when the node started: ", TextOf(object, "reason")));
  } else if (link.event == kRemovedEvent && unexplained_ &&
             NumberOf(object, "through") >= unexplained_->to) {
    unexplained_.reset();
  }
}

void Verifier::CompareWithKnown(const Link& link) {
  for (const Head& head : options_.known) {
    if (head.node == node_ && head.n == link.n && head.hash != link.hash)
      Blame(at_, StrCat("the log was rewritten: the cluster knows record ", head.n, ", signed at ",
                        head.time, ", by another hash"));
  }
}

void Verifier::LookForMissing(const std::optional<Link>& link) {
  if (link && link->n >= gap_->from && link->n <= gap_->to)
    Blame(gap_->at, StrCat("the records are out of order: record ", link->n, " comes later, in ",
                           at_.file, ":", at_.line));
}

void Verifier::FinishUnsigned() {
  const microseconds unsigned_for(last_time_.unix_us - unsigned_since_.unix_us);
  if (options_.unsigned_max == Duration(0) || report_.since_head == 0 ||
      unsigned_for <= options_.unsigned_max)
    return;
  Blame(unsigned_,
        StrCat("no head follows from here on, and there should be one for each minute: either the "
               "node has not reached the cluster since, or these ",
               report_.since_head, " records are not its own"));
}

void Verifier::FinishKnown() {
  const auto newest = std::max_element(
      options_.known.begin(), options_.known.end(), [this](const Head& a, const Head& b) {
        return std::pair(a.node == node_, a.n) < std::pair(b.node == node_, b.n);
      });
  if (newest == options_.known.end() || newest->n <= report_.end.n) return;
  if (report_.records > 0 && newest->node != node_) return;
  const std::string end = report_.records == 0 && options_.first > 1
                              ? StrCat("before record ", options_.first)
                              : StrCat("with record ", report_.end.n);
  Blame(before_,
        StrCat("the end was cut off: the log ends ", end, ", and the cluster knows record ",
               newest->n, ", signed at ", newest->time));
}

void Verifier::Blame(Finding at, std::string what) {
  at.what = std::move(what);
  report_.bad = std::move(at);
}

}  // namespace quadraft::audit
