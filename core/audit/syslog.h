// A line of the audit log as a syslog message (RFC 5424), framed for TCP by counting its bytes
// (RFC 6587, section 3.4.1).
//
//   stream->Write(audit::SyslogFrame(line, "n1.example.org"));
//   // 312 <110>1 2026-12-22T10:47:56.123456Z n1.example.org quadraft - request
//   //     [audit@32473 n="17" user="alice" ...] {"n":17,...}
//
// The message is the line as it stands in the file, so that the chain can be verified from what a
// syslog server has. Structured data repeats what people filter by.
#ifndef QUADRAFT_CORE_AUDIT_SYSLOG_H_
#define QUADRAFT_CORE_AUDIT_SYSLOG_H_

#include <cstddef>
#include <string>
#include <string_view>

namespace quadraft::audit {

// rsyslog splits a message of more than 8,096 bytes by default, and then a user's text begins one.
inline constexpr size_t kSyslogBytesDefault = 8000;
// Every record can be shortened to this length, and no head has to be.
inline constexpr size_t kSyslogBytesMin = 2048;

// The message has at most `bytes_max` bytes, which is at least kSyslogBytesMin. In a record that
// does not fit, the longest texts are cut and end with "...", and the member `line_cut_from_bytes`
// is added. It is still a JSON object, with the number and the hashes of the whole record.
// `host`: name or address of this machine; what may not stand in a host name there is left out, and
// an empty one is not said.
std::string SyslogFrame(std::string_view line, std::string_view host,
                        size_t bytes_max = kSyslogBytesDefault);

}  // namespace quadraft::audit

#endif  // QUADRAFT_CORE_AUDIT_SYSLOG_H_
