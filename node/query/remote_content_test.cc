#include "node/query/remote_content.h"

#include <zstd.h>

#include <string>

#include "core/http/testing.h"
#include "gtest/gtest.h"

namespace quadraft::node {
namespace {

using http::Gzip;

constexpr size_t kBytesMax = 1000;
const std::string kText = "<http://e/a> <http://e/p> 1 .\n";

std::string Zstd(const std::string& text) {
  std::string out(ZSTD_compressBound(text.size()), '\0');
  out.resize(ZSTD_compress(out.data(), out.size(), text.data(), text.size(), 3));
  return out;
}

TEST(RemoteContent, ContentCodingsAreUndone) {
  http::Response answer{.headers = {{"content-encoding", "zstd , gzip"}},
                        .body = Gzip(Zstd(kText))};
  EXPECT_EQ(Message(Unpack(&answer, kBytesMax)), "");
  EXPECT_EQ(answer.body, kText);
  EXPECT_TRUE(answer.headers.empty());
  EXPECT_EQ(Message(Unpack(&answer, kBytesMax)), "") << "there is nothing left to undo";
  EXPECT_EQ(answer.body, kText);
}

TEST(RemoteContent, WhatIsWrongWithItIsSaid) {
  http::Response unknown{.headers = {{"content-encoding", "br"}}, .body = "x"};
  const Status status = Unpack(&unknown, kBytesMax);
  EXPECT_TRUE(absl::IsInvalidArgument(status));
  EXPECT_NE(Message(status).find("'br'"), std::string::npos) << Message(status);
  http::Response bomb{.headers = {{"content-encoding", "gzip"}},
                      .body = Gzip(std::string(kBytesMax + 1, 'x'))};
  EXPECT_TRUE(absl::IsResourceExhausted(Unpack(&bomb, kBytesMax)));
  http::Response cut{.body = Gzip(kText).substr(0, 20)};
  EXPECT_TRUE(absl::IsInvalidArgument(UnpackDocument("http://e/a.nt.gz", &cut, kBytesMax)));
}

TEST(RemoteContent, PackedDocumentsAreOfTheirInnerType) {
  struct Case {
    std::string name, type, coding, body, type_then;
  };
  const std::string nt = "application/n-triples";
  for (const Case& c : {
           Case{"file:///a.nt.gz", "", "", Gzip(kText), nt},
           Case{"http://e/a.nt.gz?x=1.ttl#y", "application/x-gzip", "", Gzip(kText), nt},
           Case{"http://e/a.nt.zst", "application/octet-stream", "", Zstd(kText), nt},
           Case{"http://e/a.nt.gz", "application/octet-stream", "gzip", Gzip(kText), nt},
           Case{"http://e/dump", "text/turtle", "", Gzip(kText), "text/turtle"},
           Case{"http://e/a.ttl", "text/plain", "", kText, "text/plain"},
       }) {
    http::Response document{.headers = {{"content-type", c.type}, {"content-encoding", c.coding}},
                            .body = c.body};
    EXPECT_EQ(Message(UnpackDocument(c.name, &document, kBytesMax)), "") << c.name;
    EXPECT_EQ(document.body, kText) << c.name;
    EXPECT_EQ(http::Find(document.headers, "content-type"), c.type_then) << c.name;
  }
}

}  // namespace
}  // namespace quadraft::node
