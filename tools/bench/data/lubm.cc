#include "tools/bench/data/lubm.h"

#include <string>
#include <vector>

#include "core/base/strings.h"
#include "core/env/random.h"

namespace quadraft::bench {
namespace {

constexpr std::string_view kOntology = "http://swat.cse.lehigh.edu/onto/univ-bench.owl#";
constexpr uint64_t kUniversitiesNamed = 1000;  // Degrees come from these, whether or not they are described.
constexpr int64_t kResearchTopics = 30;

// Each class with all above it.
const std::vector<std::string_view> kFullProfessor = {"FullProfessor", "Professor", "Faculty", "Employee", "Person"};
const std::vector<std::string_view> kAssociateProfessor = {"AssociateProfessor", "Professor", "Faculty", "Employee", "Person"};
const std::vector<std::string_view> kAssistantProfessor = {"AssistantProfessor", "Professor", "Faculty", "Employee", "Person"};
const std::vector<std::string_view> kLecturer = {"Lecturer", "Faculty", "Employee", "Person"};
const std::vector<std::string_view> kUndergraduate = {"UndergraduateStudent", "Student", "Person"};
const std::vector<std::string_view> kGraduate = {"GraduateStudent", "Student", "Person"};
const std::vector<std::string_view> kCourse = {"Course", "Work"};
const std::vector<std::string_view> kGraduateCourse = {"GraduateCourse", "Course", "Work"};

struct FacultyKind {
  const std::vector<std::string_view>& classes;
  int64_t least, most;                            // In one department.
  int64_t publications_least, publications_most;  // Of each.
};
const FacultyKind kFacultyKinds[] = {
    {kFullProfessor, 7, 10, 15, 20},
    {kAssociateProfessor, 10, 14, 10, 18},
    {kAssistantProfessor, 8, 11, 5, 10},
    {kLecturer, 5, 7, 0, 5},
};

std::string University(uint64_t number) { return StrCat("http://www.University", number, ".edu"); }

class Lubm {
 public:
  Lubm(uint64_t seed, TripleWriter* out) : random_(seed, "lubm"), out_(*out), named_(kUniversitiesNamed, false) {}

  void Run(uint64_t triples) {
    for (uint64_t university = 0; out_.triples() < triples; ++university) {
      NameUniversity(university);
      Text(University(university), "name", StrCat("University", university));
      const int64_t departments = random_.Between(15, 25);
      for (int64_t d = 0; d < departments && out_.triples() < triples; ++d) Department(university, d);
    }
  }

 private:
  // The result is valid until the next call, which saves two allocations for each triple.
  std::string_view InOntology(std::string_view name) {
    name_.resize(kOntology.size());
    return name_.append(name);
  }
  void Link(std::string_view subject, std::string_view property, std::string_view object) {
    out_.Link(subject, InOntology(property), object);
  }
  void Text(std::string_view subject, std::string_view property, std::string_view text) {
    out_.Text(subject, InOntology(property), text);
  }
  void Type(std::string_view subject, const std::vector<std::string_view>& classes) {
    for (const std::string_view name : classes) out_.Link(subject, type_, InOntology(name));
  }

  void NameUniversity(uint64_t number) {
    if (number < named_.size()) {
      if (named_[number]) return;
      named_[number] = true;
    }
    Type(University(number), {"University", "Organization"});
  }

  void Department(uint64_t university, int64_t number) {
    university_ = University(university);
    host_ = StrCat("Department", number, ".University", university, ".edu");
    department_ = StrCat("http://www.", host_);
    professors_.clear(), publications_.clear(), courses_.clear(), graduate_courses_.clear();
    Type(department_, {"Department", "Organization"});
    Text(department_, "name", StrCat("Department", number));
    Link(department_, "subOrganizationOf", university_);
    int64_t faculty = 0;
    for (const FacultyKind& kind : kFacultyKinds) faculty += Faculty(kind);
    for (const std::string& course : courses_) Course(course, kCourse);
    for (const std::string& course : graduate_courses_) Course(course, kGraduateCourse);
    const int64_t undergraduates = random_.Between(8 * faculty, 14 * faculty);
    for (int64_t i = 0; i < undergraduates; ++i) Undergraduate(i);
    Graduates(random_.Between(3 * faculty, 4 * faculty));
    const int64_t groups = random_.Between(10, 20);
    for (int64_t i = 0; i < groups; ++i) {
      const std::string group = StrCat(department_, "/ResearchGroup", i);
      Type(group, {"ResearchGroup", "Organization"});
      Link(group, "subOrganizationOf", department_);
      Link(group, "subOrganizationOf", university_);
    }
  }

  std::string Person(const std::vector<std::string_view>& classes, int64_t number) {
    const std::string name = StrCat(classes[0], number);
    const std::string person = StrCat(department_, "/", name);
    Type(person, classes);
    Text(person, "name", name);
    Text(person, "emailAddress", StrCat(name, "@", host_));
    Text(person, "telephone", "xxx-xxx-xxxx");
    Link(person, "memberOf", department_);
    return person;
  }

  void Degree(std::string_view person, std::string_view property) {
    const uint64_t number = random_.Below(kUniversitiesNamed);
    const std::string from = University(number);
    NameUniversity(number);
    Link(person, property, from);
    Link(person, "degreeFrom", from);
    Link(from, "hasAlumnus", person);
  }

  int64_t Faculty(const FacultyKind& kind) {
    const int64_t count = random_.Between(kind.least, kind.most);
    const int64_t head = &kind == &kFacultyKinds[0] ? random_.Between(0, count - 1) : -1;
    for (int64_t i = 0; i < count; ++i) {
      const std::string person = Person(kind.classes, i);
      Link(person, "worksFor", department_);
      if (i == head) {
        Type(person, {"Chair"});
        Link(person, "headOf", department_);
      }
      if (&kind.classes != &kLecturer) professors_.push_back(person);
      for (const std::string_view degree : {"undergraduateDegreeFrom", "mastersDegreeFrom", "doctoralDegreeFrom"}) Degree(person, degree);
      Text(person, "researchInterest", StrCat("Research", random_.Below(kResearchTopics)));
      Teach(person, "Course", &courses_);
      Teach(person, "GraduateCourse", &graduate_courses_);
      const int64_t publications = random_.Between(kind.publications_least, kind.publications_most);
      for (int64_t p = 0; p < publications; ++p) {
        const std::string publication = StrCat(person, "/Publication", p);
        Type(publication, {"Publication"});
        Text(publication, "name", StrCat("Publication", p));
        Link(publication, "publicationAuthor", person);
        publications_.push_back(publication);
      }
    }
    return count;
  }

  // One or two courses that nobody else teaches.
  void Teach(std::string_view person, std::string_view kind, std::vector<std::string>* courses) {
    const int64_t count = random_.Between(1, 2);
    for (int64_t i = 0; i < count; ++i) {
      courses->push_back(StrCat(department_, "/", kind, courses->size()));
      Link(person, "teacherOf", courses->back());
    }
  }

  void Course(const std::string& course, const std::vector<std::string_view>& classes) {
    Type(course, classes);
    Text(course, "name", course.substr(department_.size() + 1));
  }

  const std::string& Any(const std::vector<std::string>& all) { return all[random_.Below(all.size())]; }

  // `count` different ones of `all`, in its order.
  std::vector<std::string> Some(const std::vector<std::string>& all, uint64_t count) {
    std::vector<std::string> some;
    for (size_t i = 0; i < all.size() && some.size() < count; ++i) {
      if (random_.Chance(count - some.size(), all.size() - i)) some.push_back(all[i]);
    }
    return some;
  }

  void Undergraduate(int64_t number) {
    const std::string student = Person(kUndergraduate, number);
    for (const std::string& course : Some(courses_, random_.Between(2, 4))) Link(student, "takesCourse", course);
    if (random_.OneIn(5)) Link(student, "advisor", Any(professors_));
  }

  void Graduates(int64_t count) {
    const std::vector<std::string> assisted = Some(courses_, random_.Between(count / 5, count / 4));
    const int64_t researchers = random_.Between(count / 4, count / 3);
    for (int64_t i = 0; i < count; ++i) {
      const std::string student = Person(kGraduate, i);
      for (const std::string& course : Some(graduate_courses_, random_.Between(1, 3))) Link(student, "takesCourse", course);
      Link(student, "advisor", Any(professors_));
      Degree(student, "undergraduateDegreeFrom");
      for (const std::string& publication : Some(publications_, random_.Between(0, 5))) Link(publication, "publicationAuthor", student);
      if (i < static_cast<int64_t>(assisted.size())) {
        Type(student, {"TeachingAssistant"});
        Link(student, "teachingAssistantOf", assisted[i]);
      }
      if (i >= count - researchers) Type(student, {"ResearchAssistant"});
    }
  }

  Random random_;
  TripleWriter& out_;
  std::vector<bool> named_;
  const std::string type_ = StrCat(kRdf, "type");
  std::string name_{kOntology};
  std::string university_, host_, department_;  // Of the department at hand, as all below.
  std::vector<std::string> professors_, publications_, courses_, graduate_courses_;
};

}  // namespace

void GenerateLubm(uint64_t triples, uint64_t seed, TripleWriter* out) { Lubm(seed, out).Run(triples); }

}  // namespace quadraft::bench
