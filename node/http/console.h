// The pages of the console (tools/console) at /console/, out of the program itself: they are there without a quorum and without any other
// server.
#ifndef QUADRAFT_NODE_HTTP_CONSOLE_H_
#define QUADRAFT_NODE_HTTP_CONSOLE_H_

#include <span>
#include <string>
#include <string_view>

#include "core/http/message.h"

namespace quadraft::node {

struct ConsoleFile {
  std::string_view
      name;  // "index.html", "console-ABCD1234.js": all but the first change their names with their content.
  std::string_view type;
  std::string_view bytes;  // As gzip, but of index.html.
};

// `nonce`: a text that no page can guess; the styles of the answer's page have to show it. An empty list: the program was built without.
http::Response ConsolePage(std::span<const ConsoleFile> files, const http::Request& request,
                           std::string_view nonce);

// Whether a browser asks for a page, as somebody does who types the node's address.
bool WantsPage(const http::Request& request);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_CONSOLE_H_
