"""Uses the transactions of the server at sys.argv[1] through rdflib's RDF4J client.

The dataset must be empty.
"""

import sys

from rdflib import URIRef
from rdflib.contrib.rdf4j import RDF4JClient
from rdflib.contrib.rdf4j.exceptions import TransactionCommitError


def main() -> None:
    with RDF4JClient(sys.argv[1]) as client:
        repository = client.repositories.get("ds")
        with repository.transaction() as transaction:
            transaction.upload('<urn:a> <urn:p> "1" .\n<urn:a> <urn:p> "1" <urn:g> .\n')
            transaction.update("INSERT { <urn:b> <urn:p> ?o } WHERE { <urn:a> <urn:p> ?o }")
            transaction.ping()
            assert transaction.size() == 3 and transaction.size(URIRef("urn:g")) == 1
            assert repository.size() == 0, "the writes show outside"
            transaction.delete('<urn:a> <urn:p> "1" .\n')
            assert [str(row.s) for row in transaction.query("SELECT ?s { ?s ?p ?o }")] == ["urn:b"]
            assert len(transaction.get(subj=URIRef("urn:b"))) == 1
        assert repository.size() == 1

        with repository.transaction() as transaction:
            transaction.update("CLEAR ALL")
            transaction.rollback()
        assert repository.size() == 1

        with repository.transaction() as transaction:
            transaction.update(f"INSERT DATA {{ <urn:size> <urn:is> {transaction.size()} }}")
            repository.update("INSERT DATA { <urn:late> <urn:p> 2 }")
            try:
                transaction.commit()
                raise AssertionError("a transaction committed although its read had changed")
            except TransactionCommitError as error:
                assert "409" in str(error) and "urn:late" in str(error), error
            transaction.rollback()
        assert repository.size() == 2


if __name__ == "__main__":
    main()
