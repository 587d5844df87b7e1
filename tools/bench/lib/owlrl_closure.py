"""Prints the OWL 2 RL closure of the N-Triples on the standard input, as the library owlrl derives it.

It runs in the Python of conda-forge's package owlrl, for inference_answers.py.
"""

import importlib
import sys

rdflib, owlrl = map(importlib.import_module, ("rdflib", "owlrl"))
graph = rdflib.Graph().parse(data=sys.stdin.read(), format="nt")
owlrl.DeductiveClosure(owlrl.OWLRL_Semantics).expand(graph)
for triple in graph:
    if all(isinstance(term, rdflib.URIRef) for term in triple):
        print(*triple)
