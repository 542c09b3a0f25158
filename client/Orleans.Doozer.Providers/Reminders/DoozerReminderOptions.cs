#pragma warning disable IDE0130 // The options are in the namespace of the method that adds the service.

namespace Orleans.Hosting;

/// <summary>Configures the Doozer reminder service.</summary>
public sealed class DoozerReminderOptions
{
    /// <summary>Gets or sets the name of the store that holds the reminders. The default, null, is the store of the
    /// application's client. Changing the name moves no reminders.</summary>
    public string? Store { get; set; }
}
