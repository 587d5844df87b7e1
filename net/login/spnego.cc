#include "net/login/spnego.h"

#include "openssl/bytestring.h"
#include "openssl/mem.h"

namespace quadraft::net {
namespace {

constexpr std::string_view kSpnego = "\x2b\x06\x01\x05\x05\x02";  // 1.3.6.1.5.5.2
// 1.2.840.113554.1.2.2
constexpr std::string_view kKerberos = "\x2a\x86\x48\x86\xf7\x12\x01\x02\x02";
// 1.2.840.48018.1.2.2, a slip of Windows 2000 that all keep.
constexpr std::string_view kKerberosOfWindows = "\x2a\x86\x48\x82\xf7\x12\x01\x02\x02";
// RFC 2743, section 3.1
constexpr unsigned kInitialToken = CBS_ASN1_APPLICATION | CBS_ASN1_CONSTRUCTED | 0;
constexpr unsigned Field(unsigned number) {
  return CBS_ASN1_CONTEXT_SPECIFIC | CBS_ASN1_CONSTRUCTED | number;
}

std::string_view View(const CBS& bytes) {
  return {reinterpret_cast<const char*>(CBS_data(&bytes)), CBS_len(&bytes)};
}
CBS Reader(std::string_view bytes) {
  CBS reader;
  CBS_init(&reader, reinterpret_cast<const uint8_t*>(bytes.data()), bytes.size());
  return reader;
}

Status Refuse(std::string_view why) {
  return Status(absl::StatusCode::kUnauthenticated, Absl(why));
}

// The object identifier of an initial token, and in `rest` what stands behind it. "": it is none.
std::string_view MechanismOf(std::string_view token, CBS* rest) {
  CBS reader = Reader(token);
  CBS mechanism;
  if (!CBS_get_asn1(&reader, rest, kInitialToken) ||
      !CBS_get_asn1(rest, &mechanism, CBS_ASN1_OBJECT)) {
    return "";
  }
  return View(mechanism);
}

}  // namespace

StatusOr<SpnegoOffer> ReadOffer(std::string_view bytes) {
  if (bytes.substr(0, 7) == "NTLMSSP") {
    return Refuse("the client offers NTLM and no Kerberos ticket: it has none for this service");
  }
  CBS rest;
  const std::string_view outer = MechanismOf(bytes, &rest);
  if (outer == kKerberos) return SpnegoOffer{.token = bytes, .mechanism = ""};
  CBS fields, list, mechanisms, first, inner, token;
  int has_token = 0;
  if (outer != kSpnego || !CBS_get_asn1(&rest, &list, Field(0)) ||
      !CBS_get_asn1(&list, &fields, CBS_ASN1_SEQUENCE) || !CBS_get_asn1(&fields, &list, Field(0)) ||
      !CBS_get_asn1(&list, &mechanisms, CBS_ASN1_SEQUENCE) ||
      !CBS_get_asn1(&mechanisms, &first, CBS_ASN1_OBJECT) ||
      !CBS_get_optional_asn1(&fields, nullptr, nullptr, Field(1)) ||
      !CBS_get_optional_asn1(&fields, &inner, &has_token, Field(2)) ||
      (has_token != 0 && !CBS_get_asn1(&inner, &token, CBS_ASN1_OCTETSTRING))) {
    return Refuse("the token is garbled: it is not a first message of SPNEGO");
  }
  const std::string_view choice = View(first);
  if ((choice != kKerberos && choice != kKerberosOfWindows) || has_token == 0) {
    return Refuse(
        "the client's first choice is not a Kerberos ticket, and only one round is supported: it "
        "has none for this service");
  }
  if (MechanismOf(View(token), &rest) != kKerberos) {
    return Refuse("the token is garbled: there is no Kerberos in it");
  }
  return SpnegoOffer{.token = View(token), .mechanism = choice};
}

std::string WriteAnswer(const SpnegoOffer& offer, std::string_view reply) {
  if (offer.mechanism.empty()) return std::string(reply);
  const auto bytes = [](std::string_view text) {
    return reinterpret_cast<const uint8_t*>(text.data());
  };
  bssl::ScopedCBB answer;
  CBB response, fields, field, value;
  CBB_init(answer.get(), reply.size() + 64);
  CBB_add_asn1(answer.get(), &response, Field(1));
  CBB_add_asn1(&response, &fields, CBS_ASN1_SEQUENCE);
  CBB_add_asn1(&fields, &field, Field(0));
  CBB_add_asn1(&field, &value, CBS_ASN1_ENUMERATED);
  CBB_add_u8(&value, 0);  // accept-completed
  CBB_add_asn1(&fields, &field, Field(1));
  CBB_add_asn1(&field, &value, CBS_ASN1_OBJECT);
  CBB_add_bytes(&value, bytes(offer.mechanism), offer.mechanism.size());
  if (!reply.empty()) {
    CBB_add_asn1(&fields, &field, Field(2));
    CBB_add_asn1(&field, &value, CBS_ASN1_OCTETSTRING);
    CBB_add_bytes(&value, bytes(reply), reply.size());
  }
  CBB_flush(answer.get());
  return {reinterpret_cast<const char*>(CBB_data(answer.get())), CBB_len(answer.get())};
}

}  // namespace quadraft::net
