// Serves the pages of the console (tools/console) at /console/. They are compiled into the program,
// so they need neither a quorum nor another server.
#ifndef QUADRAFT_NODE_HTTP_CONSOLE_H_
#define QUADRAFT_NODE_HTTP_CONSOLE_H_

#include <span>
#include <string>
#include <string_view>

#include "core/http/message.h"

namespace quadraft::node {

struct ConsoleFile {
  // A name like "index.html" or "console-ABCD1234.js". Every name but index.html changes with the
  // file's content.
  std::string_view name;
  std::string_view type;
  // The content is compressed with gzip, except for index.html.
  std::string_view bytes;
};

// `nonce` is a text that no page can guess, and the styles of the returned page must carry it.
// `files` is empty if the program was built without the console.
http::Response ConsolePage(std::span<const ConsoleFile> files, const http::Request& request,
                           std::string_view nonce);

// Returns true if a browser asks for a page, as it does when a user types the node's address.
bool WantsPage(const http::Request& request);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_CONSOLE_H_
