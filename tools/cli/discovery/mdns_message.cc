#include "tools/cli/discovery/mdns_message.h"

#include <arpa/inet.h>
#include <arpa/nameser.h>
#include <resolv.h>

#include <algorithm>
#include <array>
#include <map>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_split.h"
#include "core/base/strings.h"

namespace quadraft::cli {
namespace {

constexpr std::string_view kServiceTypes = "_services._dns-sd._udp.local";
constexpr uint16_t kAuthoritativeResponse = 0x8400;
// In the class of a record, this bit says that no other machine has records of this name and type.
constexpr uint16_t kCacheFlush = 0x8000;
constexpr uint32_t kLegacyTtlSeconds = 10;
// The port and the host of an SRV record follow its priority and weight (RFC 2782).
constexpr int kSrvPortAt = 4, kSrvHostAt = 6;

void Append16(std::string* out, size_t value) {
  out->push_back(static_cast<char>(value >> 8));
  out->push_back(static_cast<char>(value));
}

// The name must be one of this file's, whose labels are short and have no escapes.
std::string WireName(std::string_view name) {
  std::string wire;
  for (const absl::string_view label : absl::StrSplit(Absl(name), '.')) {
    wire.push_back(static_cast<char>(label.size()));
    wire.append(Std(label));
  }
  wire.push_back('\0');
  return wire;
}

struct OwnRecord {
  std::string name;
  uint16_t type = 0;
  std::string data;
};

std::string InstanceName(const MdnsInstance& own) { return StrCat(own.label, ".", kMdnsService); }

// The first record lists the service's type, and the others describe the instance.
std::array<OwnRecord, 5> RecordsOf(const MdnsInstance& own) {
  const std::string host = own.label + ".local";
  std::string service(kSrvPortAt, '\0'), texts;
  Append16(&service, own.port);
  for (const std::string& text : own.texts) {
    texts.push_back(static_cast<char>(text.size()));
    texts += text;
  }
  return {{{std::string(kServiceTypes), ns_t_ptr, WireName(kMdnsService)},
           {std::string(kMdnsService), ns_t_ptr, WireName(InstanceName(own))},
           {InstanceName(own), ns_t_srv, service + WireName(host)},
           {InstanceName(own), ns_t_txt, texts},
           {host, ns_t_a, {reinterpret_cast<const char*>(&own.ipv4), sizeof(own.ipv4)}}}};
}

class MdnsWriter {
 public:
  enum Section : uint8_t { kQuestions, kAnswers, kAuthorities, kAdditions };

  void AddQuestion(std::string_view name, uint16_t type) {
    AddHead(kQuestions, name, type, ns_c_in);
  }

  void AddRecord(Section section, const OwnRecord& record, uint32_t ttl_s, bool legacy) {
    const bool is_unique = record.type != ns_t_ptr && !legacy;
    AddHead(section, record.name, record.type, is_unique ? ns_c_in | kCacheFlush : ns_c_in);
    for (const size_t value : {size_t{ttl_s >> 16}, size_t{ttl_s}, record.data.size()})
      Append16(&sections_[section], value);
    sections_[section] += record.data;
  }

  size_t count(Section section) const { return counts_[section]; }

  std::string Finish(uint16_t id, uint16_t flags) const {
    std::string out;
    Append16(&out, id);
    Append16(&out, flags);
    for (const size_t count : counts_) Append16(&out, count);
    for (const std::string& section : sections_) out += section;
    return out;
  }

 private:
  void AddHead(Section section, std::string_view name, uint16_t type, size_t record_class) {
    ++counts_[section];
    sections_[section] += WireName(name);
    Append16(&sections_[section], type);
    Append16(&sections_[section], record_class);
  }

  std::array<size_t, 4> counts_ = {};
  std::array<std::string, 4> sections_;
};

// Returns the name at `offset` in the record's data, or an empty string.
std::string NameIn(const ns_msg& message, const ns_rr& record, int offset) {
  std::array<char, NS_MAXDNAME> name = {};
  if (ns_rr_rdlen(record) <= offset ||
      dn_expand(ns_msg_base(message), ns_msg_end(message), ns_rr_rdata(record) + offset,
                name.data(), name.size()) < 0) {
    return "";
  }
  return absl::AsciiStrToLower(name.data());
}

// Collects the records of one response.
class MdnsResponse {
 public:
  void Add(const ns_msg& message, const ns_rr& record) {
    const std::string name = absl::AsciiStrToLower(ns_rr_name(record));
    if (ns_rr_type(record) == ns_t_a && ns_rr_rdlen(record) == sizeof(in_addr)) {
      std::array<char, INET_ADDRSTRLEN> text = {};
      hosts_[name] = inet_ntop(AF_INET, ns_rr_rdata(record), text.data(), text.size());
    }
    if (name == kMdnsService && ns_rr_type(record) == ns_t_ptr && ns_rr_ttl(record) == 0)
      instances_[NameIn(message, record, 0)].has_gone = true;
    if (!name.ends_with(StrCat(".", kMdnsService))) return;
    if (ns_rr_type(record) == ns_t_txt) AddTexts(record, &instances_[name]);
    if (ns_rr_type(record) != ns_t_srv || ns_rr_rdlen(record) <= kSrvHostAt) return;
    Instance& instance = instances_[name];
    instance.host = NameIn(message, record, kSrvHostAt);
    instance.port = ns_get16(ns_rr_rdata(record) + kSrvPortAt);
    instance.ttl_s = ns_rr_ttl(record);
  }

  std::vector<MdnsPeer> Peers() const {
    std::vector<MdnsPeer> peers;
    for (const auto& [name, instance] : instances_) {
      if (instance.has_gone) peers.push_back({.instance = name});
      if (instance.has_gone || instance.ttl_s == 0 || instance.host.empty()) continue;
      const auto known = hosts_.find(instance.host);
      const std::string at =
          StrCat(known == hosts_.end() ? instance.host : known->second, ":", instance.port);
      peers.push_back(
          {name, instance.cluster, instance.peer.empty() ? at : instance.peer, instance.ttl_s});
    }
    return peers;
  }

 private:
  struct Instance {
    std::string cluster, peer, host;
    uint32_t port = 0, ttl_s = 0;
    bool has_gone = false;
  };

  static void AddTexts(const ns_rr& record, Instance* instance) {
    std::string_view rest(reinterpret_cast<const char*>(ns_rr_rdata(record)), ns_rr_rdlen(record));
    while (!rest.empty()) {
      const std::string_view text = rest.substr(1, static_cast<uint8_t>(rest.front()));
      rest.remove_prefix(1 + text.size());
      const size_t equals = text.find('=');
      if (equals == std::string_view::npos) continue;
      if (text.substr(0, equals) == "cluster") instance->cluster = text.substr(equals + 1);
      if (text.substr(0, equals) == "peer") instance->peer = text.substr(equals + 1);
    }
  }

  std::map<std::string, Instance> instances_;
  std::map<std::string, std::string> hosts_;
};

bool IsAnswerTo(const MdnsMessage::Question& question, const OwnRecord& record) {
  return question.name == record.name &&
         (question.type == record.type || question.type == ns_t_any);
}

}  // namespace

std::optional<MdnsMessage> MdnsMessage::Parse(std::string_view bytes) {
  ns_msg message;
  if (ns_initparse(reinterpret_cast<const unsigned char*>(bytes.data()),
                   static_cast<int>(bytes.size()), &message) != 0 ||
      ns_msg_getflag(message, ns_f_opcode) != 0 || ns_msg_getflag(message, ns_f_rcode) != 0) {
    return std::nullopt;
  }
  MdnsMessage parsed;
  parsed.id = ns_msg_id(message);
  const bool is_response = ns_msg_getflag(message, ns_f_qr) != 0;
  MdnsResponse response;
  for (const ns_sect section : {ns_s_qd, ns_s_an, ns_s_ar}) {
    for (int i = 0; i < ns_msg_count(message, section); ++i) {
      ns_rr record;
      if (ns_parserr(&message, section, i, &record) != 0) return std::nullopt;
      if (is_response && section != ns_s_qd) response.Add(message, record);
      if (is_response) continue;
      const auto type = static_cast<uint16_t>(ns_rr_type(record));
      if (section == ns_s_qd)
        parsed.questions.push_back({absl::AsciiStrToLower(ns_rr_name(record)), type});
      if (section == ns_s_an && type == ns_t_ptr && ns_rr_ttl(record) >= kMdnsTtlSeconds / 2)
        parsed.known.push_back(NameIn(message, record, 0));
    }
  }
  parsed.peers = response.Peers();
  return parsed;
}

bool MdnsMessage::AsksForService() const {
  return std::ranges::any_of(questions, [](const Question& question) {
    return question.name == kMdnsService && question.type == ns_t_ptr;
  });
}

std::string MdnsQuery() {
  MdnsWriter writer;
  writer.AddQuestion(kMdnsService, ns_t_ptr);
  return writer.Finish(0, 0);
}

std::string MdnsAnnouncement(const MdnsInstance& own, uint32_t ttl_s) {
  MdnsWriter writer;
  for (const OwnRecord& record : RecordsOf(own)) {
    // Other nodes still offer the type of service when this one has gone.
    if (record.name != kServiceTypes || ttl_s > 0)
      writer.AddRecord(MdnsWriter::kAnswers, record, ttl_s, /*legacy=*/false);
  }
  return writer.Finish(0, kAuthoritativeResponse);
}

std::string MdnsAnswer(const MdnsMessage& query, const MdnsInstance& own, bool legacy) {
  const bool is_known = std::ranges::count(query.known, InstanceName(own)) > 0;
  const uint32_t ttl_s = legacy ? kLegacyTtlSeconds : kMdnsTtlSeconds;
  MdnsWriter writer;
  for (const OwnRecord& record : RecordsOf(own)) {
    const auto question = std::ranges::find_if(
        query.questions, [&record](const auto& one) { return IsAnswerTo(one, record); });
    const bool is_asked =
        question != query.questions.end() && !(is_known && record.name == kMdnsService);
    if (is_asked && legacy) writer.AddQuestion(record.name, question->type);
    if (is_asked || record.type != ns_t_ptr)
      writer.AddRecord(is_asked ? MdnsWriter::kAnswers : MdnsWriter::kAdditions, record, ttl_s,
                       legacy);
  }
  if (writer.count(MdnsWriter::kAnswers) == 0) return "";
  return writer.Finish(legacy ? query.id : 0, kAuthoritativeResponse);
}

}  // namespace quadraft::cli
