#!/usr/bin/env python3
"""Checks the goals, the page and the clients of an endurance run with records and answers that are made up."""

import re
import unittest
import unittest.mock
import xml.etree.ElementTree

from harness import Answer, Failure
from lib.endurance_page import fault_rows, page
from lib.endurance_record import RESOURCES, Fault, Record, Request
from lib.everything_clients import ACCOUNTS, OPENING_BALANCE, Bank, Login, Servers, Session


def record_with(late=0, memory=lambda share: 100):
    """Node 1 has the given memory over the shares of the run, and node 3 leaks."""
    record = Record([Request("read", second, 6 if second < late else 0.01) for second in range(2000)])
    for resource in RESOURCES:
        record.samples[resource][1] = [(second, 100) for second in range(0, 2000, 20)]
    record.samples[RESOURCES[0]][1] = [(second, memory(second / 2000)) for second in range(0, 2000, 20)]
    record.samples[RESOURCES[0]][3] = [(second, second + 1) for second in range(0, 2000, 20)]
    return record


def missed(record):
    return [goal for goal, is_met in record.goals((1,)).items() if not is_met]


class EndurancePageTest(unittest.TestCase):
    def test_one_request_in_a_thousand_may_be_late(self):
        self.assertEqual(missed(record_with(late=2)), [])
        self.assertEqual(missed(record_with(late=3)), ["99.850% of 2,000 requests succeeded within 5 s, and 3 later"])

    def test_a_filling_cache_levels_off_but_a_leak_does_not(self):
        self.assertEqual(missed(record_with(memory=lambda share: 10 + 1000 * min(share, 0.25))), [])
        (goal,) = missed(record_with(memory=lambda share: 100 + 100 * share))
        self.assertIn("memory in MB: the last quarter has 1.36 times", goal)

    def test_a_late_request_counts_for_the_fault_during_which_it_waited(self):
        record = Record([Request("read", 58, 7), Request("read", 100, 0.5), Request("read", 130, 0.25)])
        record.faults = [Fault("kill", "node 3", 60, 90), Fault("pause", "node 4", 120, 150)]
        self.assertEqual([row[-2:] for row in fault_rows(record)], [[1, "7,000"], [0, "250"]])

    def test_every_point_of_the_charts_lies_inside_its_picture(self):
        record = record_with(late=3)
        record.faults = [Fault("kill", "node 3", 60, 90), Fault("join", "node 7", 1990, 2500)]
        pictures = re.findall(r"(?s)<svg.*?</svg>", page(record, []))
        self.assertEqual(len(pictures), 1 + len(RESOURCES))
        for picture in map(xml.etree.ElementTree.fromstring, pictures):
            width, height = map(int, picture.get("viewBox").split()[2:])
            points = [point.split(",") for element in picture for point in element.get("points", "").split()]
            self.assertGreater(len(points), 100)
            self.assertTrue(all(0 <= float(x) <= width and 0 <= float(y) <= height for x, y in points))

    def test_a_run_that_fails_at_once_has_a_page_with_the_error_as_text(self):
        self.assertIn("FAILED: &lt;urn:a&gt;", page(Record(), ["FAILED: <urn:a>"]))


class ClientsTest(unittest.TestCase):
    def setUp(self):
        self.client = unittest.mock.MagicMock()
        self.client.__enter__.return_value = self.client
        self.enterContext(unittest.mock.patch.object(Login, "connect", return_value=self.client))
        self.login = Login(Servers(list, None))

    def close_session(self, *statuses):
        self.client.attempt.side_effect = [Answer(201, '{"session": "1-2"}'), *(Answer(status, "") for status in statuses)]
        Session(self.login).close()

    def test_only_a_repeated_request_may_find_its_session_closed(self):
        self.close_session(204)
        self.close_session(504, 410)
        self.assertRaises(Failure, self.close_session, 410)

    def follow_live_query(self, end_status):
        stream = self.client.request.return_value.__enter__.return_value
        stream.status = 200
        stream.__iter__.return_value = [
            b'data: {"added": [{"sum": {"value": "%d"}}]}' % (ACCOUNTS * OPENING_BALANCE),
            b'data: {"status": %d, "reason": "a test"}' % end_status,
        ]
        return Bank(self.login).follow_live_query()

    def test_a_live_query_may_end_only_with_a_transient_status(self):
        self.assertEqual(self.follow_live_query(503), "")
        self.assertRaises(Failure, self.follow_live_query, 500)


if __name__ == "__main__":
    unittest.main()
