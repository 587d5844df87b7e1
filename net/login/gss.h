// What MIT's GSSAPI gives out and wants back (RFC 2744), as owners. Internal to net/login.
//
//   GssName client;
//   gss_accept_sec_context(&minor, ..., &client.value, ...);  // Released at the end of the scope.
#ifndef QUADRAFT_NET_LOGIN_GSS_H_
#define QUADRAFT_NET_LOGIN_GSS_H_

#include <gssapi/gssapi_ext.h>
#include <gssapi/gssapi_krb5.h>

#include <string>
#include <string_view>
#include <utility>

namespace quadraft::net {

template <typename T, OM_uint32 (*Release)(OM_uint32*, T*)>
struct GssOwned {
  GssOwned() = default;
  GssOwned(GssOwned&& other) noexcept : value(std::exchange(other.value, T{})) {}
  GssOwned& operator=(GssOwned&&) = delete;
  ~GssOwned() {
    OM_uint32 minor = 0;
    Release(&minor, &value);
  }
  T value = {};
};

inline OM_uint32 GssDeleteContext(OM_uint32* minor, gss_ctx_id_t* context) {
  return gss_delete_sec_context(minor, context, GSS_C_NO_BUFFER);
}

using GssBuffer = GssOwned<gss_buffer_desc, gss_release_buffer>;
using GssContext = GssOwned<gss_ctx_id_t, GssDeleteContext>;
using GssCredentials = GssOwned<gss_cred_id_t, gss_release_cred>;
using GssName = GssOwned<gss_name_t, gss_release_name>;

// GSSAPI reads only, but its types do not say so.
inline gss_buffer_desc GssBytes(std::string_view text) {
  return {.length = text.size(), .value = const_cast<char*>(text.data())};
}
inline gss_OID GssConst(gss_const_OID id) { return const_cast<gss_OID>(id); }
inline std::string GssText(const GssBuffer& buffer) {
  return {static_cast<const char*>(buffer.value.value), buffer.value.length};
}

}  // namespace quadraft::net

#endif  // QUADRAFT_NET_LOGIN_GSS_H_
