#include "tools/cli/common/folder_walk.h"

#include <algorithm>
#include <deque>
#include <filesystem>
#include <map>
#include <system_error>

namespace quadraft::cli {
namespace {

namespace fs = std::filesystem;

class FolderWalk {
 public:
  FolderWalk(const std::vector<std::string>& paths, Inputs* inputs)
      : paths_(paths), inputs_(inputs), found_(paths.size()), overlaps_(paths.size()) {}

  Status Run() {
    for (size_t i = 0; i < paths_.size(); ++i) {
      std::error_code error;
      if (paths_[i] != kStandardInput && fs::is_directory(paths_[i], error)) {
        folders_.push_back({paths_[i], i});
      } else {
        found_[i].push_back(paths_[i]);
      }
    }
    while (!folders_.empty()) {
      const Folder folder = std::move(folders_.front());
      folders_.pop_front();
      QR_RETURN_IF_ERROR(Visit(folder));
    }
    for (size_t i = 0; i < paths_.size(); ++i) {
      if (found_[i].empty() && !overlaps_[i])
        return InvalidArgument(paths_[i], ": no file below it has one of the endings ",
                               kRdfEndings);
      std::ranges::sort(found_[i]);
      inputs_->files.insert(inputs_->files.end(), found_[i].begin(), found_[i].end());
    }
    if (inputs_->files.empty() && !paths_.empty())
      return InvalidArgument(paths_[0], ": no file below it has one of the endings ", kRdfEndings);
    return OkStatus();
  }

 private:
  struct Folder {
    fs::path path;
    // The position in `paths_` of the folder that it was found in.
    size_t argument = 0;
  };

  void LeaveOut(const fs::path& path, std::string_view why) {
    inputs_->left_out.push_back(StrCat(path.string(), " was left out: ", why));
  }

  Status Visit(const Folder& folder) {
    std::error_code error;
    const fs::path real = fs::canonical(folder.path, error);
    if (const auto first = visited_.find(real); first != visited_.end()) {
      overlaps_[folder.argument] = true;
      LeaveOut(folder.path, StrCat("it is the same folder as ", first->second));
      return OkStatus();
    }
    std::vector<fs::directory_entry> entries;
    if (!error) {
      for (fs::directory_iterator at(folder.path, error); !error && at != fs::directory_iterator();
           at.increment(error))
        entries.push_back(*at);
    }
    if (error) return InvalidArgument(folder.path.string(), ": cannot be read: ", error.message());
    visited_.emplace(real, folder.path.string());
    std::sort(entries.begin(), entries.end());
    for (const fs::directory_entry& entry : entries)
      QR_RETURN_IF_ERROR(AddEntry(entry, real, folder.argument));
    return OkStatus();
  }

  // `parent` is the canonical path of the folder that holds `entry`.
  Status AddEntry(const fs::directory_entry& entry, const fs::path& parent, size_t argument) {
    const fs::path& path = entry.path();
    const std::string name = path.filename().string();
    const bool is_rdf = SyntaxOfFile(name).has_value();
    std::error_code error, ignored;
    const fs::file_status target = entry.status(error);
    const bool is_link = entry.is_symlink(ignored);
    if (name.starts_with('.')) {
      if (is_rdf || fs::is_directory(target)) LeaveOut(path, "it is hidden");
    } else if (error) {
      const std::string why =
          StrCat(is_link ? "the link is broken: " : "cannot be read: ", error.message());
      if (is_rdf) return InvalidArgument(path.string(), ": ", why, "; repair or remove it");
      LeaveOut(path, why);
    } else if (fs::is_directory(target)) {
      if (!is_link) {
        folders_.push_front({path, argument});
      } else if (Contains(fs::canonical(path, ignored), parent)) {
        LeaveOut(path, "it links to a folder that contains it");
      } else {
        folders_.push_back({path, argument});
      }
    } else if (!is_rdf) {
      ++inputs_->others;
    } else if (fs::is_regular_file(target)) {
      found_[argument].push_back(path.string());
    } else {
      LeaveOut(path, "it is not a regular file; name it on the command line to read it");
    }
    return OkStatus();
  }

  static bool Contains(const fs::path& outer, const fs::path& inner) {
    return std::mismatch(outer.begin(), outer.end(), inner.begin(), inner.end()).first ==
           outer.end();
  }

  const std::vector<std::string>& paths_;
  Inputs* const inputs_;
  // The folders that are still to be read. Links stand behind all others.
  std::deque<Folder> folders_;
  // This maps the canonical path of each folder that was read to the name that it was read under.
  std::map<fs::path, std::string> visited_;
  // For each of `paths_`, its files, and whether one of its folders was read under another name.
  std::vector<std::vector<std::string>> found_;
  std::vector<bool> overlaps_;
};

}  // namespace

Status WalkFolders(const std::vector<std::string>& paths, Inputs* inputs) {
  return FolderWalk(paths, inputs).Run();
}

}  // namespace quadraft::cli
