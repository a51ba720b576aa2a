#include "members/removal.h"
#include "elections/roles.h"
#include "failover/role_checker.h"
#include "links/links.h"
#include "links/pubsub_relay.h"
#include "links/unverified_nodes.h"
#include "members/handshake_places.h"
#include "state/decisions.h"
#include "state/epochs.h"
#include "state/node_editor.h"
#include "state/open_votes.h"

namespace skein::member {

void Removal::remove_node(NodeIndex index) {
  uses_.places.remove(index);
  uses_.unverified.forget(index);
  if (topology_.node(index).slot_count > 0) save_first();
  if (!topology_.node(index).in_handshake() && !health(index).hearsay) save_lazily();
  uses_.decisions.note_removal(index);
  uses_.role_checker.forget(index);
  uses_.bus_links.close_links(index);
  uses_.rows.remove(index);
  uses_.epochs.forget(index);
  uses_.open_votes.forget(index);
  lease_.forget(index);
  uses_.roles.forget(index);
  uses_.messages.forget(index);
}

}  // namespace skein::member
