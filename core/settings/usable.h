// Finds values that have the right type and still cannot do what an operator means by them.
// Released programs accepted these values, so CheckSetting accepts them too: a node must be able to
// read one from the cluster's records or from the file that it has always started with.
#ifndef QUADRAFT_CORE_SETTINGS_USABLE_H_
#define QUADRAFT_CORE_SETTINGS_USABLE_H_

#include <string_view>

#include "core/base/status.h"
#include "core/settings/setting.h"

namespace quadraft {

// Returns InvalidArgument, with the setting's name and what to write instead, for such a value.
// `value` has passed CheckSetting.
Status CheckUsable(std::string_view name, const SettingValue& value);

}  // namespace quadraft

#endif  // QUADRAFT_CORE_SETTINGS_USABLE_H_
