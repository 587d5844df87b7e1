"""Uses the repository at the server sys.argv[1] through rdflib's RDF4JStore and RDF4JClient."""
import sys

from rdflib import Dataset, Literal, URIRef
from rdflib.plugins.stores.rdf4j import RDF4JStore

store = RDF4JStore(base_url=sys.argv[1] + "/", repository_id="ds")
dataset = Dataset(store=store)
a, p, g = URIRef("urn:a"), URIRef("urn:p"), URIRef("urn:g")
dataset.add((a, p, Literal("x"), g))
assert len(list(dataset.query("SELECT * { GRAPH ?g { ?s ?p ?o } }"))) == 1

dataset.graph(g).parse(data="@prefix mine: <urn:mine:> . mine:b <urn:p> 2 .", format="turtle")
assert store.namespace("mine") == URIRef("urn:mine:")
assert "mine:b" in dataset.graph(g).serialize(format="turtle")

repository = store.repo
rows = repository.query("SELECT ?o { ?s ?p ?o }", **{"$s": a.n3()})
assert [row.o for row in rows] == [Literal("x")]
repository.update("DELETE WHERE { <urn:mine:b> ?p ?o }")
assert len(repository.graphs.get(g)) == 1
dataset.remove((a, p, None, g))
assert repository.size() == 0
repository.namespaces.remove("mine")
assert store.namespace("mine") is None
