// RDF in and out of a node in every syntax, plain and compressed.
#include "core/http/testing.h"
#include "gtest/gtest.h"
#include "node/testing/sim_cluster.h"

namespace quadraft::node {
namespace {

using http::Gzip;

class FormatsTest : public testing::Test {
 protected:
  FormatsTest() : cluster_(/*seed=*/11, /*nodes=*/1) { EXPECT_TRUE(cluster_.WaitForLeader()); }

  http::Response Store(std::string method, std::string query, http::Headers headers, std::string body = {}) {
    const auto response = cluster_.Call(
        NodeId{1}, {.method = std::move(method), .path = "/store", .query = std::move(query), .headers = std::move(headers), .body = std::move(body)});
    EXPECT_TRUE(response.ok()) << ToString(response.status());
    return response.value_or(http::Response{.status = 0});
  }

  SimCluster cluster_;
};

TEST_F(FormatsTest, EverySyntaxGoesInAndOut) {
  const std::pair<std::string, std::string> bodies[] = {
      {"application/rdf+xml", "<rdf:RDF xmlns:rdf='http://www.w3.org/1999/02/22-rdf-syntax-ns#' xmlns:e='http://e/'>"
                              "<rdf:Description rdf:about='http://e/s'><e:p>x</e:p></rdf:Description></rdf:RDF>"},
      {"application/ld+json", R"({"@context": {"p": "http://e/p"}, "@id": "http://e/s", "p": "x"})"},
      {"text/turtle", "<http://e/s> <http://e/p> 'x' ."}};
  for (const auto& [type, body] : bodies) {
    EXPECT_EQ(Store("PUT", "graph=http://e/g", {{"content-type", type}}, body).status / 100, 2);
    const std::string wanted[][2] = {{"application/rdf+xml", ">x</p:p>"},
                                     {"application/ld+json", "\"http://e/p\":[{\"@value\":\"x\"}]"},
                                     {"application/trig", "<http://e/s> <http://e/p> \"x\" ."}};
    for (const auto& [accept, text] : wanted) {
      const http::Response answer = Store("GET", "graph=http://e/g", {{"accept", accept}});
      EXPECT_EQ(http::Find(answer.headers, "content-type"), accept);
      EXPECT_NE(answer.body.find(text), std::string::npos) << answer.body;
    }
  }
  const http::Response all = Store("GET", "", {{"accept", "application/ld+json"}});
  EXPECT_NE(all.body.find("{\"@id\":\"http://e/g\",\"@graph\":["), std::string::npos) << all.body;
  EXPECT_EQ(Store("PUT", "all", {{"content-type", "application/ld+json"}}, all.body).status / 100, 2);
  EXPECT_EQ(Store("GET", "", {{"accept", "application/ld+json"}}).body, all.body);
}

TEST_F(FormatsTest, WhatRdfXmlCannotSayIsAnError) {
  EXPECT_EQ(Store("PUT", "default", {{"content-type", "text/turtle"}}, "<http://e/s> <http://e/1> 'x' .").status / 100, 2);
  const http::Response answer = Store("GET", "default", {{"accept", "application/rdf+xml"}});
  EXPECT_EQ(answer.status, 400);
  EXPECT_NE(answer.body.find("RDF/XML has no name for the property <http://e/1>"), std::string::npos) << answer.body;
}

TEST_F(FormatsTest, RemoteContextsAreNotFetched) {
  const http::Response answer =
      Store("PUT", "default", {{"content-type", "application/ld+json"}}, R"({"@context": "http://schema.org/", "name": "x"})");
  EXPECT_EQ(answer.status, 400);
  EXPECT_NE(answer.body.find("nothing is fetched"), std::string::npos) << answer.body;
}

TEST_F(FormatsTest, CompressedRequests) {
  std::string turtle;
  for (int i = 0; i < 1000; ++i) StrAppend(&turtle, "<http://e/s> <http://e/p> ", i, " .\n");
  EXPECT_EQ(Store("PUT", "default", {{"content-type", "text/turtle"}, {"content-encoding", "gzip"}}, Gzip(turtle)).status / 100, 2);
  http::Request query{.method = "POST",
                      .path = "/sparql",
                      .headers = {{"content-type", "application/sparql-query"}, {"content-encoding", "gzip"}, {"accept", "text/csv"}},
                      .body = Gzip("SELECT (COUNT(*) AS ?n) { ?s ?p ?o }")};
  EXPECT_EQ(cluster_.Call(NodeId{1}, query)->body, "n\r\n1000\r\n");

  const http::Response unknown = Store("PUT", "default", {{"content-type", "text/turtle"}, {"content-encoding", "br"}}, "x");
  EXPECT_EQ(unknown.status, 415);
  EXPECT_EQ(http::Find(unknown.headers, "accept-encoding"), "gzip, zstd");
  const http::Response broken = Store("PUT", "default", {{"content-type", "text/turtle"}, {"content-encoding", "zstd"}}, "x");
  EXPECT_EQ(broken.status, 400);
  const http::Response bomb =
      Store("PUT", "default", {{"content-type", "text/turtle"}, {"content-encoding", "gzip"}}, Gzip(std::string(65u << 20, ' ')));
  EXPECT_EQ(bomb.status, 413);
  EXPECT_NE(bomb.body.find("expands to more than 67108864 bytes"), std::string::npos) << bomb.body;
}

}  // namespace
}  // namespace quadraft::node
