"""Generates three years of a social network with the schema of LDBC's Social Network Benchmark.

The data is a function of the seed and the number of persons. It is not that of LDBC's generator,
but it has the same kinds of skew and correlation:
- Countries, names and tags follow Zipf's law, and each country prefers other names and tags.
- The numbers of friends are log-normal. Most friends share a city, a country or an interest.
- Persons with more friends post more, mostly about their interests and from their own country.
- The sizes of groups and threads and the numbers of likes have heavy tails.
- Some posts come in bursts about one tag.

Every event is later than those that it depends on, so any prefix of the events is consistent.
"""

import dataclasses
import datetime
import itertools
import math
import random
import typing

from snb.schema import Row, Value

DAY = 86_400_000
# This is the start of 2010, in milliseconds since 1970.
START = 14_610 * DAY
END = START + 1096 * DAY
CONTINENTS = 5
COUNTRIES = 30
CITIES_PER_COUNTRY = 6
COMPANIES_PER_COUNTRY = 8
TAG_CLASSES = 70
TAGS = 2000
NAMES = 150
WORDS = 3000
BURSTS = 40
REPLIES_MAX = 40
# This share of the persons has joined when the data is loaded. Later events are the updates.
LOADED_SHARE = 0.9
SYLLABLES = "ba ce di fo gu ha jé ki lo mu na pe ri so tu va wen xi yo zü".split()
BROWSERS = ("Firefox", "Chrome", "Internet Explorer", "Safari", "Opera")
LANGUAGES = ("zh", "hi", "es", "pt", "de", "ar", "ru", "ja", "fr")
UPDATES = tuple(f"IU{number}" for number in range(1, 9))
(ADD_PERSON, LIKE_POST, LIKE_COMMENT, ADD_FORUM) = UPDATES[:4]
(ADD_MEMBER, ADD_POST, ADD_COMMENT, ADD_FRIENDSHIP) = UPDATES[4:]


class Event(typing.NamedTuple):
    time: int
    name: str
    rows: list[Row]


class Network(typing.NamedTuple):
    static: list[Row]
    loaded: list[Event]
    updates: list[Event]

    def loaded_rows(self) -> list[Row]:
        return self.static + [row for event in self.loaded for row in event.rows]


@dataclasses.dataclass
class Person:
    id: int
    name: str
    joined: int
    country: int
    city: int
    ip: str
    browser: str
    interests: list[int]
    # This maps each friend to the time at which the friendship began.
    friends: dict[int, int] = dataclasses.field(default_factory=dict)


class Forum(typing.NamedTuple):
    id: int
    is_album: bool
    tags: list[int]
    # Each member comes with the time of joining. The first is the moderator.
    members: list[tuple[Person, int]]


class Message(typing.NamedTuple):
    id: int
    time: int
    tags: list[int]


def word(number: int) -> str:
    """Returns a different word for each number."""
    rest, digit = divmod(number, len(SYLLABLES))
    return SYLLABLES[digit] + (word(rest) if rest else "n")


def country_name(country: int) -> str:
    return f"{word(country).title()}land"


def tag_name(tag: int) -> str:
    return word(tag).title()


def tag_class_name(tag_class: int) -> str:
    return f"{word(tag_class).title()}ism"


def first_name(number: int) -> str:
    return f"{word(number).title()}a"


def city_id(country: int, number: int) -> int:
    """Countries are the first places. A city's university has the id of the city."""
    return COUNTRIES + CONTINENTS + country * CITIES_PER_COUNTRY + number


def company_id(country: int, number: int) -> int:
    return city_id(COUNTRIES, 0) + country * COMPANIES_PER_COUNTRY + number


def row(table: str, *values: Value) -> Row:
    return Row(table, values)


class Random(random.Random):
    def zipf(self, count: int) -> int:
        """Returns a number below `count`, with a probability roughly inverse to its rank."""
        return int(math.pow(count + 1, self.random())) - 1

    def heavy_tailed(self, mean: float, limit: int) -> int:
        return min(limit, int(mean * (self.paretovariate(2) - 1) + self.random()))

    def chance(self, probability: float) -> bool:
        return self.random() < probability

    def soon_after(self, time: int) -> int:
        return time + 1 + int(self.expovariate(4 / DAY))

    def after(self, time: int) -> int:
        return time + 1 + int(max(0, END - time) * self.random())


class Generator:
    def __init__(self, seed: int) -> None:
        self.random = Random(seed)
        self.events: list[Event] = []
        self.persons: list[Person] = []
        self.forum_ids = itertools.count()
        self.message_ids = itertools.count()
        self.words = [word(number) for number in range(WORDS)]
        self.bursts = [(self.random.after(START), self.random.zipf(TAGS)) for _ in range(BURSTS)]

    def static_rows(self) -> list[Row]:
        rows = [
            row("place", place, "Continent", f"{word(place).title()}ia", None)
            for place in range(COUNTRIES, COUNTRIES + CONTINENTS)
        ]
        for country in range(COUNTRIES):
            continent = COUNTRIES + country % CONTINENTS
            rows.append(row("place", country, "Country", country_name(country), continent))
            for city in range(city_id(country, 0), city_id(country + 1, 0)):
                name = f"{word(city).title()}ton"
                rows.append(row("place", city, "City", name, country))
                rows.append(row("organisation", city, "University", f"{name} College", city))
            for company in range(company_id(country, 0), company_id(country + 1, 0)):
                name = f"{word(company).title()} Ltd"
                rows.append(row("organisation", company, "Company", name, country))
        for number in range(TAG_CLASSES):
            parent = self.random.randrange(number) if number else None
            rows.append(row("tagclass", number, "TagClass", tag_class_name(number), parent))
        for tag in range(TAGS):
            tag_class = TAG_CLASSES - 1 - self.random.zipf(TAG_CLASSES)
            rows.append(row("tag", tag, "Tag", tag_name(tag), tag_class))
        return rows

    def popular_in(self, country: int, count: int) -> int:
        """Draws from the world's ranking or from the country's own."""
        shift = country * count // COUNTRIES if self.random.chance(0.6) else 0
        return (self.random.zipf(count) + shift) % count

    def mostly(self, country: int) -> int:
        return country if self.random.chance(0.9) else self.random.zipf(COUNTRIES)

    def add_person(self) -> None:
        draw, number = self.random, len(self.persons)
        joined, country = draw.after(START), draw.zipf(COUNTRIES)
        city = city_id(country, draw.zipf(CITIES_PER_COUNTRY))
        first = first_name(self.popular_in(country, NAMES))
        last = f"{word(self.popular_in(country, NAMES)).title()}son"
        birthday = datetime.date(1980, 1, 1) + datetime.timedelta(draw.randrange(3653))
        ip = f"10.{country}.{draw.randrange(256)}.{draw.randrange(256)}"
        browser = BROWSERS[draw.zipf(len(BROWSERS))]
        drawn = [self.popular_in(country, TAGS) for _ in range(3 + draw.heavy_tailed(18, 80))]
        tags = list(dict.fromkeys(drawn))
        profile = (first, last, draw.choice(("female", "male")), str(birthday))
        rows = [row("person", number, "Person", *profile, joined, ip, browser, city)]
        rows += [row("interest", number, tag) for tag in tags]
        for host in range(1 + draw.zipf(4)):
            rows.append(row("email", number, f"{first}{number}@{word(host)}.example"))
        for language in (LANGUAGES[country % len(LANGUAGES)], "en")[: draw.randint(1, 2)]:
            rows.append(row("speaks", number, language))
        if draw.chance(0.8):
            university = city_id(self.mostly(country), draw.zipf(CITIES_PER_COUNTRY))
            rows.append(row("study", number, university, birthday.year + draw.randint(19, 23)))
        for company in draw.sample(range(COMPANIES_PER_COUNTRY), draw.randrange(5)):
            year = draw.randint(birthday.year + 18, 2012)
            rows.append(row("job", number, company_id(self.mostly(country), company), year))
        name = f"{first} {last}"
        self.persons.append(Person(number, name, joined, country, city, ip, browser, tags))
        self.events.append(Event(joined, ADD_PERSON, rows))

    def add_friendships(self) -> None:
        """Lines the persons up by city, by interest and at random, and pairs those nearby."""
        draw = self.random
        median = 1.3 * math.pow(len(self.persons), 0.35)
        degrees = [median * draw.lognormvariate(0, 1) for _ in self.persons]
        for share, line in (
            (0.45, sorted(self.persons, key=lambda person: person.city)),
            (0.45, sorted(self.persons, key=lambda person: person.interests[0])),
            (0.1, draw.sample(self.persons, len(self.persons))),
        ):
            ends = sorted(
                (draw.gauss(position, 2 * median), person.id)
                for position, person in enumerate(line)
                for _ in range(round(share * degrees[person.id]))
            )
            for (_, one), (_, other) in zip(ends[::2], ends[1::2], strict=False):
                if one != other and other not in self.persons[one].friends:
                    self.add_friendship(self.persons[one], self.persons[other])

    def add_friendship(self, one: Person, other: Person) -> None:
        delay = self.random.soon_after if self.random.chance(0.5) else self.random.after
        time = delay(max(one.joined, other.joined))
        one.friends[other.id] = other.friends[one.id] = time
        rows = [row("knows", one.id, other.id, time), row("knows", other.id, one.id, time)]
        self.events.append(Event(time, ADD_FRIENDSHIP, rows))

    def add_forum(self, kind: str, owner: Person, time: int, invited: dict[int, int]) -> Forum:
        """`invited` maps each future member to the earliest time of joining."""
        tags = owner.interests if kind == "Wall" else [self.random.choice(owner.interests)]
        forum = Forum(next(self.forum_ids), kind == "Album", tags, [(owner, time)])
        title = f"{owner.name}'s {kind} {forum.id}"
        rows = [row("forum", forum.id, "Forum", title, time, owner.id)]
        rows += [row("forum_tag", forum.id, tag) for tag in tags]
        self.events.append(Event(time, ADD_FORUM, rows))
        for member, earliest in invited.items():
            joined = self.random.soon_after(max(time, earliest))
            forum.members.append((self.persons[member], joined))
            rows = [row("membership", forum.id, member, joined)]
            self.events.append(Event(joined, ADD_MEMBER, rows))
        return forum

    def add_activity(self, owner: Person) -> None:
        """Adds a person's wall, albums and group, with all their messages."""
        draw = self.random
        wall = self.add_forum("Wall", owner, owner.joined + 1, owner.friends)
        for _ in range(1 + len(owner.friends) * (END - owner.joined) // (END - START)):
            self.add_thread(wall, *wall.members[0])
        for _ in range(draw.heavy_tailed(1.5, 12)):
            invited = {friend: time for friend, time in owner.friends.items() if draw.chance(0.5)}
            created = draw.after(owner.joined)
            album = self.add_forum("Album", owner, created, invited)
            for _ in range(draw.randint(1, 12)):
                self.add_message(album, owner, draw.soon_after(created), [], None)
        if draw.chance(0.3):
            invited = {friend: time for friend, time in owner.friends.items() if draw.chance(0.3)}
            for other in draw.sample(self.persons, draw.heavy_tailed(40, len(self.persons) // 2)):
                if other is not owner:
                    invited[other.id] = draw.after(other.joined)
            group = self.add_forum("Group", owner, draw.after(owner.joined), invited)
            for author, joined in draw.choices(group.members, k=len(group.members) // 2):
                self.add_thread(group, author, joined)

    def add_thread(self, forum: Forum, author: Person, earliest: int) -> None:
        draw = self.random
        time = draw.after(earliest)
        tags = [draw.choice(forum.tags), *draw.choices(author.interests, k=draw.zipf(4))]
        burst, topic = self.bursts[draw.zipf(BURSTS)]
        if burst > earliest and draw.chance(0.2):
            time, tags = draw.soon_after(burst), [*tags, topic]
        thread = [self.add_message(forum, author, time, tags, None)]
        readers = [member for member, joined in forum.members if joined < time]
        for reader in draw.choices(readers, k=draw.heavy_tailed(2.5, REPLIES_MAX)):
            parent = draw.choice(thread)
            tags = [tag for tag in (*parent.tags, reader.interests[0]) if draw.chance(0.3)]
            time = draw.soon_after(parent.time)
            thread.append(self.add_message(forum, reader, time, tags, parent.id))

    def add_message(
        self, forum: Forum, author: Person, time: int, tags: list[int], parent: int | None
    ) -> Message:
        draw, is_post = self.random, parent is None
        message = Message(next(self.message_ids), time, sorted(set(tags)))
        body: tuple[Value, ...] = (None, f"photo{message.id}.jpg", 0, None)
        if not forum.is_album:
            length = (8 if is_post else 1) + draw.heavy_tailed(6, 250)
            text = " ".join(self.words[draw.zipf(WORDS)] for _ in range(length))
            language = LANGUAGES[author.country % len(LANGUAGES)] if is_post else None
            body = (text, None, len(text), language)
        origin = (time, author.ip, author.browser, author.id, self.mostly(author.country))
        kind, container = ("Post", forum.id) if is_post else ("Comment", None)
        rows = [row("message", message.id, kind, *origin, *body, container, parent)]
        rows += [row("message_tag", message.id, tag) for tag in message.tags]
        self.events.append(Event(time, ADD_POST if is_post else ADD_COMMENT, rows))
        likes = draw.heavy_tailed(1.2 if is_post else 0.6, len(forum.members))
        for member, joined in draw.sample(forum.members, likes):
            liked = draw.soon_after(max(time, joined))
            rows = [row("likes", member.id, message.id, liked)]
            self.events.append(Event(liked, LIKE_POST if is_post else LIKE_COMMENT, rows))
        return message


def generate(persons: int, seed: int) -> Network:
    """The updates begin with a new person, because that is the rarest of the eight kinds."""
    generator = Generator(seed)
    static = generator.static_rows()
    for _ in range(persons):
        generator.add_person()
    generator.add_friendships()
    for person in generator.persons:
        generator.add_activity(person)
    events = sorted(generator.events, key=lambda event: event.time)
    arrivals = [index for index, event in enumerate(events) if event.name == ADD_PERSON]
    cut = arrivals[int(LOADED_SHARE * persons)]
    return Network(static, events[:cut], events[cut:])
