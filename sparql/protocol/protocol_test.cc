#include "sparql/protocol/protocol.h"

#include <algorithm>
#include <string>

#include "core/base/unavailable_here.h"
#include "gtest/gtest.h"
#include "sparql/own_limit.h"
#include "sparql/protocol/description.h"
#include "sparql/protocol/form.h"
#include "sparql/protocol/multipart.h"

namespace quadraft::sparql {
namespace {

http::Request Get(std::string query) {
  return {.method = "GET", .path = "/sparql", .query = std::move(query)};
}

http::Request Post(std::string type, std::string body, std::string query = "") {
  return {.method = "POST",
          .path = "/sparql",
          .query = std::move(query),
          .headers = {{"content-type", std::move(type)}, {"accept", "text/csv"}},
          .body = std::move(body)};
}

int ErrorOf(const http::Request& request) { return HttpStatusFor(DecodeRequest(request).status()); }

TEST(DecodeRequestTest, QueryByGet) {
  const auto r = DecodeRequest(
      Get("query=ASK+%7B%C3%A9%7D&default-graph-uri=http%3A%2F%2Fa&default-graph-uri=urn:b&"
          "named-graph-uri=urn:c&timeout=250&consistency=local&format=whatever"));
  ASSERT_TRUE(r.ok()) << ToString(r.status());
  EXPECT_EQ(r->kind, ProtocolRequest::Kind::kQuery);
  EXPECT_EQ(r->text, "ASK {é}");
  EXPECT_TRUE(r->dataset.set);
  ASSERT_EQ(r->dataset.default_graphs.size(), 2u);
  EXPECT_EQ(r->dataset.default_graphs[0], rdf::Term::Iri("http://a"));
  ASSERT_EQ(r->dataset.named_graphs.size(), 1u);
  EXPECT_EQ(r->options.timeout_ms, 250);
  EXPECT_EQ(r->options.consistency, Consistency::kLocal);
}

TEST(DecodeRequestTest, SpellingsOfInference) {
  const auto regime = [](std::string_view fields) {
    return DecodeRequest(Get(StrCat("query=x&", fields))).value().options.entailment;
  };
  EXPECT_EQ(regime("entailment=simple"), Entailment::kSimple);
  EXPECT_EQ(regime("entailment=rdfs&infer=no"), Entailment::kSimple);
  EXPECT_EQ(regime("entailment=RDFS&infer=Yes"), Entailment::kRdfsOnDemand);
}

TEST(DecodeRequestTest, FormsOfPost) {
  const auto query =
      DecodeRequest(Post("application/x-www-form-urlencoded; charset=UTF-8", "query=ASK%20%7B%7D"));
  ASSERT_TRUE(query.ok()) << ToString(query.status());
  EXPECT_EQ(query->text, "ASK {}");
  EXPECT_FALSE(query->dataset.set);
  EXPECT_EQ(query->accept, "text/csv");
  const auto update = DecodeRequest(
      Post("application/x-www-form-urlencoded", "using-graph-uri=urn:g&update=CLEAR+ALL"));
  ASSERT_TRUE(update.ok()) << ToString(update.status());
  EXPECT_EQ(update->kind, ProtocolRequest::Kind::kUpdate);
  EXPECT_EQ(update->text, "CLEAR ALL");
  EXPECT_EQ(update->dataset.default_graphs[0], rdf::Term::Iri("urn:g"));
  const auto direct = DecodeRequest(
      Post("application/sparql-update", "CLEAR ALL # 100%", "using-named-graph-uri=urn:n"));
  ASSERT_TRUE(direct.ok()) << ToString(direct.status());
  EXPECT_EQ(direct->kind, ProtocolRequest::Kind::kUpdate);
  EXPECT_EQ(direct->text, "CLEAR ALL # 100%");
  EXPECT_EQ(direct->dataset.named_graphs[0], rdf::Term::Iri("urn:n"));
  const auto direct_query =
      DecodeRequest(Post("Application/SPARQL-Query;charset=\"utf-8\"", "ASK {}"));
  ASSERT_TRUE(direct_query.ok()) << ToString(direct_query.status());
  EXPECT_EQ(direct_query->kind, ProtocolRequest::Kind::kQuery);
}

// The negative tests of the W3C's protocol suite, by their names there.
TEST(DecodeRequestTest, Errors) {
  EXPECT_EQ(ErrorOf(Get("query=ASK%20%7B%7D&query=SELECT")), 400) << "bad_multiple_queries";
  EXPECT_EQ(ErrorOf({.method = "PUT", .path = "/sparql", .query = "query=ASK%20%7B%7D"}), 405)
      << "bad_query_method";
  EXPECT_EQ(ErrorOf(Post("text/plain", "query=ASK%20%7B%7D")), 415) << "bad_query_wrong_media_type";
  EXPECT_EQ(ErrorOf({.method = "POST", .path = "/sparql", .body = "query=ASK%20%7B%7D"}), 415)
      << "bad_query_missing_form_type";
  EXPECT_EQ(ErrorOf(Post("application/sparql-query; charset=UTF-16", "ASK {}")), 415)
      << "bad_query_non_utf8";
  EXPECT_EQ(ErrorOf(Get("update=CLEAR%20ALL")), 400) << "bad_update_get";
  EXPECT_EQ(ErrorOf(Post("application/x-www-form-urlencoded", "update=CLEAR&update=CLEAR")), 400)
      << "bad_multiple_updates";
  EXPECT_EQ(ErrorOf(Post("application/sparql-update; charset=UTF-16", "CLEAR ALL")), 415)
      << "bad_update_non_utf8";
  EXPECT_EQ(ErrorOf(Post("application/x-www-form-urlencoded", "query=ASK&update=CLEAR")), 400);
  EXPECT_EQ(ErrorOf(Post("application/sparql-query", "ASK {}", "query=ASK")), 400);
  EXPECT_EQ(ErrorOf(Get("")), 400);
  EXPECT_EQ(ErrorOf(Get("query=%7")), 400);
  EXPECT_EQ(ErrorOf(Get("query=%ff")), 400);
  EXPECT_EQ(ErrorOf(Get("query=ASK&default-graph-uri=relative")), 400);
  EXPECT_EQ(ErrorOf(Get("query=ASK&using-graph-uri=urn:g")), 400);
  EXPECT_EQ(ErrorOf(Post("application/sparql-update", "CLEAR ALL", "default-graph-uri=urn:g")),
            400);
  EXPECT_EQ(ErrorOf(Post("application/sparql-query", "\xff")), 400);
  for (const char* timeout : {"-1", "x", "1.5", "86400001", "99999999999999999999"}) {
    EXPECT_EQ(ErrorOf(Get(StrCat("query=ASK&timeout=", timeout))), 400) << timeout;
  }
  EXPECT_EQ(ErrorOf(Get("query=ASK&consistency=maybe")), 400);
}

TEST(DecodeRequestTest, HowFarBehindAReadMayBe) {
  const auto options = [](std::string query) {
    return DecodeRequest(Get("query=ASK%7B%7D&" + query));
  };
  for (const char* query : {"max-staleness=1500", "consistency=bounded&max-staleness=1500"}) {
    const auto r = options(query);
    ASSERT_TRUE(r.ok()) << ToString(r.status());
    EXPECT_EQ(r->options.consistency, Consistency::kBounded);
    EXPECT_EQ(r->options.max_staleness_ms, 1500);
  }
  for (const char* query :
       {"consistency=bounded", "consistency=local&max-staleness=5", "max-staleness=0",
        "consistency=linearizable&max-staleness=5", "max-staleness=1s", "consistency=eventual"}) {
    EXPECT_EQ(HttpStatusFor(options(query).status()), 400) << query;
  }
  const auto graph = DecodeGraphStoreRequest(
      {.method = "GET", .path = "/store", .query = "default&max-staleness=20"});
  ASSERT_TRUE(graph.ok());
  EXPECT_EQ(graph->options.consistency, Consistency::kBounded);
}

// Virtuoso's form sends what its user left empty.
TEST(DecodeRequestTest, EmptyFieldsAreNotSaid) {
  const auto r = DecodeRequest(Get("query=ASK%7B%7D&default-graph-uri=&named-graph-uri=&timeout=0&format=&_=17"));
  ASSERT_TRUE(r.ok()) << ToString(r.status());
  EXPECT_FALSE(r->dataset.set);
  EXPECT_FALSE(r->options.timeout_ms.has_value());
}

std::string MessageOf(const Status& status) { return HttpStatusFor(status) == 400 ? std::string(Message(status)) : "no error 400"; }

TEST(ParametersTest, WritesTakeNoNameThatTheyDoNotKnow) {
  const auto update = [](std::string query) {
    return MessageOf(DecodeRequest(Post("application/sparql-update", "DELETE WHERE { ?s ?p ?o }", std::move(query))).status());
  };
  EXPECT_NE(update("using-graph-url=urn:g").find("did you mean 'using-graph-uri'"), std::string::npos);
  EXPECT_NE(update("whatever=1").find("it takes update, "), std::string::npos) << update("whatever=1");
  EXPECT_NE(update("explain=text").find("nothing was done"), std::string::npos);
  EXPECT_EQ(update("format=json&output=json&results=json&_=1&timeout=5"), "no error 400");
  const auto store = [](std::string method, std::string query) {
    return MessageOf(DecodeGraphStoreRequest({.method = std::move(method),
                                              .path = "/store",
                                              .query = std::move(query),
                                              .headers = {{"content-type", "application/n-quads"}}})
                         .status());
  };
  for (const char* method : {"DELETE", "PUT", "POST"}) {
    for (const char* name : {"context", "c", "Graph", "grpah", "graph-uri"}) {
      EXPECT_NE(store(method, StrCat(name, "=urn:g")).find("did you mean 'graph'"), std::string::npos) << method << name;
    }
  }
  EXPECT_NE(store("DELETE", std::string(100, 'x')).find("it takes graph, default, all"), std::string::npos);
}

TEST(ParametersTest, ReadsPassOverWhatClientsAdd) {
  EXPECT_EQ(ErrorOf(Get("query=ASK%7B%7D&cachebuster=1&should-sponge=&debug=on")), 200);
  EXPECT_EQ(ErrorOf(Get("query=ASK%7B%7D&default_graph_uri=urn:g")), 400) << "the answer would be of another graph";
  const auto read = [](std::string query) {
    return HttpStatusFor(DecodeGraphStoreRequest({.method = "GET", .path = "/store", .query = std::move(query)}).status());
  };
  EXPECT_EQ(read("_=1&x=2"), 200);
  EXPECT_EQ(read("Graph=urn:g"), 400);
}

TEST(DecodeGraphStoreRequestTest, WhoMeansEverythingSaysSo) {
  const auto decode = [](std::string method, std::string query) {
    return DecodeGraphStoreRequest({.method = std::move(method),
                                    .path = "/store",
                                    .query = std::move(query),
                                    .headers = {{"content-type", "application/n-quads"}}});
  };
  for (const char* method : {"PUT", "DELETE"}) {
    EXPECT_NE(MessageOf(decode(method, "").status()).find("?all"), std::string::npos);
    EXPECT_NE(MessageOf(decode(method, "timeout=500").status()).find("?all"), std::string::npos);
    const auto all = decode(method, "all");
    ASSERT_TRUE(all.ok()) << ToString(all.status());
    EXPECT_TRUE(all->whole_dataset);
    EXPECT_FALSE(decode(method, "all&graph=urn:g").ok());
    EXPECT_FALSE(decode(method, "all=false").ok());
    EXPECT_FALSE(decode(method, "default=false").ok());
    EXPECT_FALSE(decode(method, "all&default").ok());
  }
  EXPECT_TRUE(decode("POST", "")->whole_dataset);
  EXPECT_TRUE(decode("GET", "")->whole_dataset);
}

StatusOr<Preconditions> Decoded(std::string method, http::Headers headers) {
  return DecodePreconditions({.method = std::move(method), .headers = std::move(headers)});
}

TEST(PreconditionsTest, TagsAndWhatTheyMatch) {
  const auto tags = Decoded("PUT", {{"if-match", " \"a,b\" ,W/\"c\",, \"\""}, {"if-match", "\"d.ttl\""}, {"if-none-match", "W/\"e\", *"}});
  ASSERT_TRUE(tags.ok()) << ToString(tags.status());
  EXPECT_EQ(tags->match, (std::vector<std::string>{"a,b", "W/c", "", "d.ttl"}));
  EXPECT_EQ(tags->none_match, (std::vector<std::string>{"e", "*"}));
  EXPECT_TRUE(AnyMatches(tags->match, "d", true)) << "whatever the format";
  EXPECT_FALSE(AnyMatches(tags->match, "c", true)) << "weak tags are not enough to write";
  EXPECT_TRUE(AnyMatches(tags->none_match, "x", true));
  EXPECT_FALSE(AnyMatches(tags->none_match, "x", false));
  EXPECT_TRUE(Decoded("PUT", {})->empty());
  for (const char* bad : {"", " ", "a", "\"a", "W/", "W/a", "W/*", "\"a\" b"}) {
    EXPECT_EQ(HttpStatusFor(Decoded("PUT", {{"if-match", bad}}).status()), 400) << bad;
  }
  std::string many;
  for (size_t i = 0; i <= kEntityTagsMax; ++i) many += "\"a\",";
  EXPECT_EQ(HttpStatusFor(Decoded("GET", {{"if-none-match", many}}).status()), 400);
}

TEST(PreconditionsTest, WhatCannotBeKeptForbidsTheWrite) {
  const http::Headers date = {{"if-unmodified-since", "Sat, 29 Oct 1994 19:43:31 GMT"}}, part = {{"content-range", "bytes 68-101/102"}};
  for (const char* method : {"PUT", "POST", "DELETE"}) {
    EXPECT_EQ(HttpStatusFor(Decoded(method, date).status()), 412);
    EXPECT_EQ(HttpStatusFor(Decoded(method, part).status()), 400);
  }
  EXPECT_TRUE(Decoded("GET", date).ok());
  http::Headers both = date;
  both.emplace_back("if-match", "\"a\"");
  EXPECT_TRUE(Decoded("PUT", both).ok());
  http::Request update = Post("application/sparql-update", "CLEAR ALL");
  update.headers.push_back(date[0]);
  EXPECT_EQ(ErrorOf(update), 412);
}

TEST(DecodeGraphStoreRequestTest, Targets) {
  const auto graph = DecodeGraphStoreRequest(
      {.method = "GET", .path = "/store", .query = "graph=http%3A%2F%2Fe%2Fg%3Fx"});
  ASSERT_TRUE(graph.ok()) << ToString(graph.status());
  EXPECT_EQ(graph->graph, rdf::Term::Iri("http://e/g?x"));
  EXPECT_FALSE(graph->whole_dataset);
  const auto other =
      DecodeGraphStoreRequest({.method = "DELETE", .path = "/store", .query = "default"});
  ASSERT_TRUE(other.ok()) << ToString(other.status());
  EXPECT_TRUE(other->graph.is_default_graph());
  EXPECT_EQ(other->method, GraphStoreRequest::Method::kDelete);
  const auto all = DecodeGraphStoreRequest({.method = "HEAD", .path = "/store"});
  ASSERT_TRUE(all.ok());
  EXPECT_TRUE(all->whole_dataset);
  for (const char* query :
       {"default&graph=urn:g", "graph=urn:a&graph=urn:b", "graph=relative", "graph="}) {
    const auto bad = DecodeGraphStoreRequest({.method = "GET", .path = "/store", .query = query});
    EXPECT_EQ(HttpStatusFor(bad.status()), 400) << query;
  }
  const auto method =
      DecodeGraphStoreRequest({.method = "PATCH", .path = "/store", .query = "default"});
  EXPECT_EQ(HttpStatusFor(method.status()), 405);
  EXPECT_EQ(AllowedMethods(method.status()), "GET, HEAD, PUT, POST, DELETE");
}

TEST(DecodeGraphStoreRequestTest, Bodies) {
  const auto decode = [](std::string method, std::string type, std::string query) {
    return DecodeGraphStoreRequest({.method = std::move(method),
                                    .path = "/store",
                                    .query = std::move(query),
                                    .headers = {{"content-type", std::move(type)}},
                                    .body = "<a:> <b:> <c:> ."});
  };
  const auto put = decode("PUT", "text/turtle; charset=utf-8", "default");
  ASSERT_TRUE(put.ok()) << ToString(put.status());
  EXPECT_EQ(put->syntax, rdf::Syntax::kTurtle);
  const auto quads = decode("POST", "application/n-quads", "");
  ASSERT_TRUE(quads.ok()) << ToString(quads.status());
  EXPECT_TRUE(quads->whole_dataset);
  EXPECT_EQ(HttpStatusFor(decode("POST", "application/n-quads", "default").status()), 400);
  EXPECT_EQ(HttpStatusFor(decode("PUT", "text/turtle", "").status()), 400);
  const auto fresh = decode("POST", "text/turtle", "");
  ASSERT_TRUE(fresh.ok()) << ToString(fresh.status());
  EXPECT_TRUE(fresh->new_graph);
  EXPECT_FALSE(fresh->whole_dataset);
  EXPECT_EQ(decode("PUT", "application/rdf+xml", "default")->syntax, rdf::Syntax::kRdfXml);
  EXPECT_EQ(decode("PUT", "application/ld+json", "default")->syntax, rdf::Syntax::kJsonLd);
  EXPECT_TRUE(decode("POST", "application/ld+json", "")->whole_dataset);
  EXPECT_EQ(HttpStatusFor(decode("PUT", "text/html", "default").status()), 415);
  EXPECT_EQ(HttpStatusFor(decode("PUT", "text/turtle; charset=latin1", "default").status()), 415);
}

TEST(DecodeGraphStoreRequestTest, AGraphMayBeNamedByTheUrlItself) {
  http::Request request{.method = "GET", .path = "/store/person/1.ttl", .headers = {{"host", "e:80"}}};
  const auto direct = DecodeGraphStoreRequest(request);
  ASSERT_TRUE(direct.ok()) << ToString(direct.status());
  EXPECT_EQ(direct->graph, rdf::Term::Iri("http://e:80/store/person/1.ttl"));
  request.secure = true;
  EXPECT_EQ(DecodeGraphStoreRequest(request)->graph, rdf::Term::Iri("https://e:80/store/person/1.ttl"));
  request.query = "default";
  EXPECT_EQ(HttpStatusFor(DecodeGraphStoreRequest(request).status()), 400);
  request.query = "";
  request.headers.clear();
  EXPECT_EQ(HttpStatusFor(DecodeGraphStoreRequest(request).status()), 400);
}

TEST(DecodeGraphStoreRequestTest, PartsOfAForm) {
  const std::string body =
      "before\r\n--b\r\nContent-Type: text/turtle\r\n\r\n<a:> <b:> 1 .\r\n\r\n--b  \r\n"
      "content-disposition: form-data; name=f; filename=\"x.nt\"\r\n\r\n\r\n--b--\r\nafter";
  const auto decode = [](std::string type) {
    return DecodeGraphStoreRequest({.method = "POST",
                                    .path = "/store",
                                    .query = "default",
                                    .headers = {{"content-type", std::move(type)}}});
  };
  const auto form = decode("multipart/form-data; boundary=b");
  ASSERT_TRUE(form.ok()) << ToString(form.status());
  const auto documents = DocumentsOf(*form, body);
  ASSERT_TRUE(documents.ok()) << ToString(documents.status());
  ASSERT_EQ(documents->size(), 2u);
  EXPECT_EQ((*documents)[0].text, "<a:> <b:> 1 .\r\n");
  EXPECT_EQ((*documents)[0].syntax, rdf::Syntax::kTurtle);
  EXPECT_EQ((*documents)[1].text, "");
  EXPECT_EQ((*documents)[1].syntax, rdf::Syntax::kNTriples);
  EXPECT_FALSE(decode("multipart/form-data").ok());
  for (const char* bad : {"", "--b", "--b--", "--b\r\n", "--b\r\ncontent-type: text/turtle\r\n--b--",
                          "--b\r\ncontent-type: text/html\r\n\r\nx\r\n--b--", "--b\r\n\r\nx"}) {
    EXPECT_FALSE(DocumentsOf(*form, bad).ok()) << bad;
  }
}

TEST(MultipartTest, AnyBytes) {
  const std::string seed = "x\r\n--b\r\ncontent-type: text/turtle\r\n\r\n<a:> <b:> 1 .\r\n--b\r\n\r\n\r\n--b--\r\n";
  uint64_t state = 7;
  for (int i = 0; i < 20000; ++i) {
    std::string body = seed;
    for (int change = 0; change < 3; ++change) {
      state = state * 6364136223846793005u + 1442695040888963407u;
      const size_t at = (state >> 33) % body.size();
      if ((state >> 20) % 2 == 0) {
        body.erase(at, 1 + (state >> 50) % 5);
      } else {
        body.insert(at, std::string_view("\r\n--b\r\n\r\n:;").substr((state >> 40) % 10, 4));
      }
    }
    const auto parts = SplitMultipart(body, "b");
    if (!parts.ok()) continue;
    for (const BodyPart& part : *parts) {
      EXPECT_TRUE(part.body.empty() || (part.body.data() >= body.data() && part.body.data() + part.body.size() <= body.data() + body.size()));
      EXPECT_EQ(part.body.find("\r\n--b"), std::string_view::npos);
    }
  }
}

TEST(DescriptionTest, SaysWhatTheServiceDoes) {
  EXPECT_TRUE(AsksForDescription(Get("")));
  EXPECT_TRUE(AsksForDescription(Get("timeout=5")));
  EXPECT_FALSE(AsksForDescription(Get("query=ASK%7B%7D")));
  EXPECT_FALSE(AsksForDescription(Post("application/sparql-query", "ASK {}")));
  const auto says = [](const ServiceFacts& facts, std::string_view object) {
    const auto quads = DescribeService(facts);
    return std::any_of(quads.begin(), quads.end(), [&](const rdf::Quad& quad) { return quad.object.value.ends_with(object); });
  };
  EXPECT_TRUE(says({.endpoint = "http://e/sparql"}, "http://e/sparql"));
  EXPECT_TRUE(says({.endpoint = "http://e/sparql"}, "#SPARQL11Update"));
  EXPECT_FALSE(says({.endpoint = "http://e/sparql"}, "#BasicFederatedQuery"));
  EXPECT_TRUE(says({.endpoint = "http://e/sparql", .federates = true}, "#BasicFederatedQuery"));
}

ResultFormat Chosen(QueryForm form, std::string_view accept) {
  const auto format = NegotiateFormat(form, accept);
  EXPECT_TRUE(format.ok()) << ToString(format.status());
  return format.value_or(Agreed()).format;
}

TEST(NegotiateTest, TheTypeThatWasAgreedOn) {
  const auto type = [](QueryForm form, std::string_view accept) { return std::string(NegotiateFormat(form, accept).value().media_type); };
  EXPECT_EQ(type(QueryForm::kSelect, "application/json"), "application/json");
  EXPECT_EQ(type(QueryForm::kSelect, "*/*"), "application/sparql-results+json");
  EXPECT_EQ(type(QueryForm::kSelect, "application/sparql-results+json;q=0, */*"), "application/json");
  EXPECT_EQ(type(QueryForm::kConstruct, "text/plain"), "text/plain");
}

TEST(NegotiateTest, AGraphForWhoOnlyKnowsTables) {
  EXPECT_EQ(Chosen(QueryForm::kConstruct, "application/sparql-results+json"), ResultFormat::kRdfXml);
  EXPECT_EQ(Chosen(QueryForm::kDescribe, "application/json"), ResultFormat::kJsonLd);
  EXPECT_EQ(Chosen(QueryForm::kConstruct, "application/sparql-results+json, text/turtle;q=0.1"), ResultFormat::kTurtle);
}

TEST(NegotiateTest, QuotedParameters) {
  EXPECT_EQ(MediaTypeParameter("form-data; name=f; filename=\"x;y, \\\"z\\\".ttl\"", "filename"), "x;y, \"z\".ttl");
  EXPECT_EQ(Chosen(QueryForm::kSelect, "text/html;level=\"1,text/csv\", text/tab-separated-values"), ResultFormat::kTsv);
}

TEST(NegotiateTest, TablesByWeightAndSpecificity) {
  EXPECT_EQ(Chosen(QueryForm::kSelect, ""), ResultFormat::kJson);
  EXPECT_EQ(Chosen(QueryForm::kAsk, "*/*"), ResultFormat::kJson);
  EXPECT_EQ(Chosen(QueryForm::kSelect, "text/csv;q=0.5, application/sparql-results+xml"),
            ResultFormat::kXml);
  EXPECT_EQ(Chosen(QueryForm::kSelect, "text/csv;q=0.5, application/xml;q=0.49"),
            ResultFormat::kCsv);
  EXPECT_EQ(Chosen(QueryForm::kSelect, "text/*, text/csv;q=0.1"), ResultFormat::kTsv);
  EXPECT_EQ(
      Chosen(QueryForm::kSelect, "*/*, application/sparql-results+json;q=0, application/json;q=0"),
      ResultFormat::kXml);
  EXPECT_EQ(Chosen(QueryForm::kSelect, "TEXT/CSV ; Q=1 , */*;q=0.9"), ResultFormat::kCsv);
  EXPECT_EQ(
      Chosen(QueryForm::kSelect, "text/html,application/xhtml+xml,application/xml;q=0.9,*/*;q=0.8"),
      ResultFormat::kXml);
}

TEST(NegotiateTest, Triples) {
  EXPECT_EQ(Chosen(QueryForm::kConstruct, ""), ResultFormat::kTurtle);
  EXPECT_EQ(Chosen(QueryForm::kDescribe, "application/n-triples"), ResultFormat::kNTriples);
  EXPECT_EQ(Chosen(QueryForm::kConstruct, "application/rdf+xml"), ResultFormat::kRdfXml);
  EXPECT_EQ(Chosen(QueryForm::kDescribe, "application/ld+json, text/turtle;q=0.5"),
            ResultFormat::kJsonLd);
  EXPECT_EQ(NegotiateGraphFormat(true, "*/*").value().format, ResultFormat::kNQuads);
  EXPECT_EQ(NegotiateGraphFormat(true, "application/ld+json").value().format, ResultFormat::kJsonLd);
  EXPECT_EQ(HttpStatusFor(NegotiateGraphFormat(true, "application/rdf+xml").status()), 406);
}

TEST(NegotiateTest, BinaryTableIsOnlyForSelect) {
  constexpr std::string_view kAccept = "application/x-binary-rdf-results-table, text/csv;q=0.8";
  EXPECT_EQ(Chosen(QueryForm::kSelect, kAccept), ResultFormat::kBinaryTable);
  EXPECT_EQ(Chosen(QueryForm::kAsk, kAccept), ResultFormat::kCsv);
}

TEST(NegotiateTest, NothingFits) {
  EXPECT_EQ(HttpStatusFor(NegotiateFormat(QueryForm::kSelect, "text/turtle").status()), 406);
  EXPECT_EQ(HttpStatusFor(NegotiateFormat(QueryForm::kSelect, "*/*;q=0").status()), 406);
  EXPECT_EQ(HttpStatusFor(NegotiateFormat(QueryForm::kConstruct, "text/csv").status()), 406);
  EXPECT_EQ(HttpStatusFor(NegotiateGraphFormat(true, "text/turtle").status()), 406);
}

TEST(ErrorsTest, StatusAndBody) {
  EXPECT_EQ(HttpStatusFor(OkStatus()), 200);
  EXPECT_EQ(HttpStatusFor(NotFound("x")), 404);
  EXPECT_EQ(HttpStatusFor(Aborted("x")), 409);
  EXPECT_EQ(HttpStatusFor(ResourceExhausted("x")), 429);
  EXPECT_EQ(HttpStatusFor(Unimplemented("x")), 501);
  EXPECT_EQ(HttpStatusFor(Unavailable("x")), 503);
  EXPECT_EQ(HttpStatusFor(Cancelled("x")), 499);
  EXPECT_EQ(HttpStatusFor(OverOwnLimit("x")), 422);
  EXPECT_EQ(ErrorBody(OverOwnLimit("x"), "").text.find("again in a moment"), std::string::npos);
  EXPECT_EQ(ErrorBody(WithAdvice(DeadlineExceeded("x"), "Wait."), "").text, "504 Gateway Timeout\nx\nWait.\n");
  EXPECT_EQ(ErrorBody(UnavailableHere("x"), "").text, "503 Service Unavailable\nx\nNothing was done. Send the request to another node.\n");
  EXPECT_EQ(ErrorBody(UnavailableHere("nothing was done: x"), "").text,
            "503 Service Unavailable\nnothing was done: x\nSend the request to another node.\n");
  EXPECT_EQ(HttpStatusFor(DeadlineExceeded("x")), 504);
  EXPECT_EQ(HttpStatusFor(DataLoss("x")), 500);
  EXPECT_EQ(HttpStatusFor(Internal("x")), 500);
  const Body plain = ErrorBody(InvalidArgument("line 1, column 2: found 'x'"), "*/*");
  EXPECT_EQ(plain.content_type, "text/plain; charset=utf-8");
  EXPECT_EQ(plain.text, "400 Bad Request\nline 1, column 2: found 'x'\n");
  const Body json = ErrorBody(Unavailable("no \"leader\""), "application/sparql-results+json");
  EXPECT_EQ(json.content_type, "application/problem+json");
  EXPECT_EQ(json.text,
            "{\"status\":503,\"title\":\"Service Unavailable\",\"detail\":\"no "
            "\\\"leader\\\"\",\"next\":\"Nothing was done. "
            "Send the request again in a moment, here or to another node.\"}\n");
}

TEST(FormTest, ManyFields) {
  std::string many;
  for (size_t i = 0; i <= kFormFieldsMax; ++i) many += "a=1&";
  EXPECT_FALSE(DecodeForm(many).ok());
  const auto fields = DecodeForm("&a&b=&=c&d=1=2&&");
  ASSERT_TRUE(fields.ok());
  EXPECT_EQ(*fields, (FormFields{{"a", ""}, {"b", ""}, {"", "c"}, {"d", "1=2"}}));
}

}  // namespace
}  // namespace quadraft::sparql
