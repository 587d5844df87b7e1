// The descriptions of the protocol operations, which several rows of path_table.cc share.
#ifndef QUADRAFT_NODE_HTTP_OPENAPI_OPERATIONS_H_
#define QUADRAFT_NODE_HTTP_OPENAPI_OPERATIONS_H_

#include "node/http/openapi_pieces.h"

namespace quadraft::node::openapi {

// The SPARQL Protocol.
inline constexpr Operation kQueryByGet =
    OnGet("Runs a SPARQL query, or returns the service description if there is no query.")
        .With("query @query timeout Quadraft-Transaction")
        .Returns("QueryResult @read")
        .See("usage.md");
inline constexpr Operation kQueryOrUpdate =
    OnPost("Runs a SPARQL query, or applies a SPARQL update as one transaction.")
        .With("@query @update timeout @write")
        .Takes("Sparql")
        .Returns("QueryOrUpdateResult BatchedStarted WritePending @read @written")
        .See("usage.md");

// The Graph Store Protocol.
inline constexpr Operation kReadGraph =
    OnGet("Returns the content of a graph, or of all graphs if the request names none.")
        .With("@freshness timeout @conditions Accept-Encoding Quadraft-Transaction")
        .Returns("Graph NotModified 412 @read");
inline constexpr Operation kReplaceGraph =
    OnPut("Replaces the content of the named target with the body, in one transaction.")
        .With("blank-scope strict.shacl timeout @write")
        .Takes("Rdf")
        .Returns("GraphCreated GraphChanged @written");
inline constexpr Operation kAddToGraph =
    OnPost("Adds the triples or quads of the body, in one transaction.")
        .With("blank-scope strict.shacl timeout @write")
        .Takes("RdfOrFiles")
        .Returns("GraphCreated GraphChanged @written");
inline constexpr Operation kDeleteGraph =
    OnDelete("Deletes a graph, or all graphs, in one transaction.")
        .With("timeout @conditions @session Quadraft-Transaction")
        .Returns("GraphChanged @written");

// Fuseki's dataset URL, which speaks both protocols.
inline constexpr Operation kFusekiGet =
    OnGet("Runs a SPARQL query, or returns a graph or all graphs if there is no query.")
        .With("query @query @target output timeout @conditions Quadraft-Transaction")
        .Returns("QueryResult NotModified 412 @read");
inline constexpr Operation kFusekiPost =
    OnPost("Runs a query or an update, adds RDF data or applies a patch, by the media type.")
        .With("@query @update @target output blank-scope timeout @write")
        .Takes("SparqlOrRdf")
        .Returns("QueryOrUpdateResult BatchedStarted GraphCreated GraphChanged @read @written");

// RDF4J's REST API.
inline constexpr Operation kRdf4jQuery =
    OnGet("Runs a SPARQL query, by default on the union of all graphs.")
        .With("query @query @rdf4j Quadraft-Transaction")
        .Returns("QueryResult @rdf4j-read");
inline constexpr Operation kRdf4jQueryOrUpdate =
    OnPost("Runs a SPARQL query or update on the union of all graphs.")
        .With("@query @update @rdf4j @write")
        .Takes("Sparql")
        .Returns("QueryOrUpdateResult BatchedStarted WritePending @read @written");
inline constexpr Operation kReadStatements = OnGet("Returns the statements that match a pattern.")
                                                 .With("@pattern at Quadraft-Transaction")
                                                 .Returns("Graph @rdf4j-read");
inline constexpr Operation kReplaceStatements =
    OnPut("Replaces the statements of one graph, or of all graphs, with the body.")
        .With("context baseURI preserveNodeId timeout.rdf4j @write")
        .Takes("Rdf")
        .Returns("GraphCreated GraphChanged @written");
inline constexpr Operation kAddStatements =
    OnPost("Adds the statements of the body, or applies the SPARQL update in it.")
        .With("context baseURI preserveNodeId timeout.rdf4j @update @write")
        .Takes("UpdateOrRdf")
        .Returns("UpdateResult BatchedStarted GraphChanged @written");
inline constexpr Operation kDeleteStatements =
    OnDelete("Deletes the statements that match a pattern, or all if there is no pattern.")
        .With("@pattern @conditions @session Quadraft-Transaction")
        .Returns("UpdateResult WritePending @written");

// The grants of a user, a group or a token.
inline constexpr Operation kGiveGrant =
    OnPost("Adds a grant to the account; the caller must be an admin or manage the graph.")
        .Takes("Grant")
        .Returns("Grants 400 404 @commit")
        .See("security.md");
inline constexpr Operation kRevokeGrant =
    OnDelete("Removes a grant from the account; the caller must be an admin or manage the graph.")
        .With("grant")
        .Returns("Grants 400 404 @commit");

}  // namespace quadraft::node::openapi

#endif  // QUADRAFT_NODE_HTTP_OPENAPI_OPERATIONS_H_
