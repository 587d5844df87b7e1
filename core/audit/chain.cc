#include "core/audit/chain.h"

#include <openssl/curve25519.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <nlohmann/json.hpp>
#include <utility>

#include "core/audit/record.h"
#include "core/base/check.h"
#include "core/rdf/chars.h"

namespace quadraft::audit {
namespace {

using nlohmann::json;

constexpr std::string_view kBegin = "{\"n\":", kEvent = ",\"event\":\"", kTime = "\",\"time\":\"",
                           kPrev = ",\"prev\":\"", kHash = ",\"hash\":\"", kEnd = "\"}";
constexpr std::string_view kSuffix = ".jsonl";
constexpr size_t kNumberDigits = 12;

const uint8_t* Bytes(std::string_view text) {
  return reinterpret_cast<const uint8_t*>(text.data());
}

// Empty: these are not `bytes` bytes in hexadecimal digits.
std::string Unhex(std::string_view text, size_t bytes) {
  if (text.size() != 2 * bytes || !std::all_of(text.begin(), text.end(), rdf::IsHexDigit))
    return {};
  std::string out(bytes, '\0');
  for (size_t i = 0; i < bytes; ++i) {
    uint8_t byte = 0;
    std::from_chars(text.data() + 2 * i, text.data() + 2 * i + 2, byte, 16);
    out[i] = static_cast<char>(byte);
  }
  return out;
}

// What a head's signature is of.
std::string SignedText(NodeId node, uint64_t n, std::string_view time, std::string_view prev) {
  return StrCat("quadraft audit head\nnode ", node, "\nn ", n, "\ntime ", time, "\nprev ", prev,
                "\n");
}

std::string TextOf(const json& object, const char* name) {
  const auto found = object.find(name);
  return found != object.end() && found->is_string() ? found->get<std::string>() : std::string();
}

// Takes `piece` off the end of the text; false: it does not end so.
bool TakeEnd(std::string_view* text, std::string_view piece) {
  if (!text->ends_with(piece)) return false;
  text->remove_suffix(piece.size());
  return true;
}

std::string_view TakeHash(std::string_view* text) {
  const size_t digits = std::min(kHashDigits, text->size());
  const std::string_view hash = text->substr(text->size() - digits);
  text->remove_suffix(digits);
  return hash;
}

}  // namespace

std::string NextLine(ChainEnd* end, std::string_view members) {
  std::string line = StrCat(kBegin, ++end->n, ",", members, kPrev, end->hash, "\"");
  end->hash = Sha256(line);
  StrAppend(&line, kHash, end->hash, kEnd);
  return line;
}

std::optional<Link> ReadLink(std::string_view line) {
  Link link;
  std::string_view rest = line;
  if (!TakeEnd(&rest, kEnd)) return std::nullopt;
  link.hash = TakeHash(&rest);
  if (!TakeEnd(&rest, kHash) || Sha256(rest) != link.hash || !TakeEnd(&rest, "\""))
    return std::nullopt;
  link.prev = TakeHash(&rest);
  if (!TakeEnd(&rest, kPrev) || !rest.starts_with(kBegin)) return std::nullopt;
  rest.remove_prefix(kBegin.size());
  const auto number = std::from_chars(rest.data(), rest.data() + rest.size(), link.n);
  rest.remove_prefix(static_cast<size_t>(number.ptr - rest.data()));
  if (number.ec != std::errc() || link.n == 0 || !rest.starts_with(kEvent)) return std::nullopt;
  rest.remove_prefix(kEvent.size());
  link.event = rest.substr(0, rest.find('"'));
  rest.remove_prefix(link.event.size());
  if (!rest.starts_with(kTime)) return std::nullopt;
  rest.remove_prefix(kTime.size());
  link.time = rest.substr(0, rest.find('"'));
  return link;
}

StatusOr<SigningKey> SigningKey::FromSeed(std::string_view seed) {
  if (seed.size() != kSeedBytes)
    return InvalidArgument("the seed of a key has ", kSeedBytes, " bytes, not ", seed.size());
  std::array<uint8_t, ED25519_PUBLIC_KEY_LEN> name;
  std::array<uint8_t, ED25519_PRIVATE_KEY_LEN> secret;
  ED25519_keypair_from_seed(name.data(), secret.data(), Bytes(seed));
  SigningKey key;
  key.public_key_ = HexEncode({reinterpret_cast<const char*>(name.data()), name.size()});
  key.secret_.assign(reinterpret_cast<const char*>(secret.data()), secret.size());
  return key;
}

std::string SigningKey::Sign(std::string_view text) const {
  std::array<uint8_t, ED25519_SIGNATURE_LEN> signature;
  QR_CHECK(ED25519_sign(signature.data(), Bytes(text), text.size(), Bytes(secret_)) == 1);
  return HexEncode({reinterpret_cast<const char*>(signature.data()), signature.size()});
}

std::string HeadMembers(const ChainEnd& end, WallTime time, NodeId node, const SigningKey& key) {
  Members members(kHeadEvent, time, node);
  members.Add("key", key.public_key());
  members.Add("signature", key.Sign(SignedText(node, end.n + 1, TimeText(time), end.hash)));
  return members.text();
}

StatusOr<Head> Head::Parse(std::string_view line) {
  const auto link = ReadLink(line);
  if (!link || link->event != kHeadEvent) return DataLoss("this is not a head of an audit log");
  const json object = json::parse(line, nullptr, /*allow_exceptions=*/false);
  if (!object.is_object() || !object.contains("node") || !object["node"].is_number_unsigned())
    return DataLoss("this head names no node");
  Head head{.n = link->n,
            .node = NodeId(object["node"].get<uint64_t>()),
            .time = TextOf(object, "time"),
            .hash = std::string(link->hash),
            .key = TextOf(object, "key")};
  const std::string name = Unhex(head.key, ED25519_PUBLIC_KEY_LEN),
                    signature = Unhex(TextOf(object, "signature"), ED25519_SIGNATURE_LEN),
                    text = SignedText(head.node, head.n, head.time, link->prev);
  if (name.empty() || signature.empty() ||
      ED25519_verify(Bytes(text), text.size(), Bytes(signature), Bytes(name)) != 1)
    return DataLoss("the signature of this head is not that of the key that it names");
  return head;
}

std::string FileName::text() const {
  std::string number = StrCat(first);
  if (number.size() < kNumberDigits) number.insert(0, kNumberDigits - number.size(), '0');
  return StrCat(number, ".", day, kSuffix);
}

std::optional<FileName> FileName::Parse(std::string_view text) {
  FileName name;
  const auto number = std::from_chars(text.data(), text.data() + text.size(), name.first);
  if (number.ec != std::errc() || number.ptr != text.data() + kNumberDigits) return std::nullopt;
  text.remove_prefix(kNumberDigits);
  if (text.size() != 1 + kDayDigits + kSuffix.size() || text[0] != '.' || !text.ends_with(kSuffix))
    return std::nullopt;
  name.day = text.substr(1, kDayDigits);
  return name;
}

std::optional<Tail> FindTail(std::string_view bytes, bool whole) {
  std::optional<Tail> tail;
  bool torn = false;
  size_t at = whole ? 0 : bytes.find('\n') + 1;  // npos + 1 is 0.
  for (size_t end = bytes.find('\n', at); end != std::string_view::npos;
       end = bytes.find('\n', at)) {
    const auto link = ReadLink(bytes.substr(at, end - at));
    at = end + 1;
    // What stands before a head was durable when it was written: harm there is none of a crash.
    const bool counts = link && (link->event == kHeadEvent || !torn);
    const bool follows =
        link && (!tail || (link->n == tail->end.n + 1 && link->prev == tail->end.hash));
    if (counts && (follows || link->event == kHeadEvent)) {
      tail = {.end = {.n = link->n, .hash = std::string(link->hash)}, .bytes = at};
      torn = false;
    } else {
      torn = tail || whole;
    }
  }
  return tail;
}

}  // namespace quadraft::audit
