namespace Orleans.Doozer;

/// <summary>A view or a unique key that a silo has registered.</summary>
/// <param name="Name">The name in metrics, which no other registration may have.</param>
/// <param name="Grain">The grain class.</param>
/// <param name="IsUnique">Whether the view belongs to a unique key.</param>
/// <param name="Create">Validates the registration, and creates the view.</param>
internal sealed record ViewRegistration(string Name, Type Grain, bool IsUnique, Func<IServiceProvider, ViewFollower> Create)
{
    /// <exception cref="OrleansConfigurationException">A name is registered twice.</exception>
    public static void RequireDistinctNames(ViewRegistration[] registrations)
    {
        if (registrations.CountBy(static each => each.Name).FirstOrDefault(static each => each.Value > 1).Key is { } name)
        {
            throw new OrleansConfigurationException(
                $"The silo cannot start, because '{name}' is registered twice. Give each view a row class of its own, and each "
                + "unique key of a state a name of its own.");
        }
    }

    /// <summary>
    /// Requires that each subclass of a registered class has a view of its own, and as many unique keys. Its grains have another
    /// type, so they would silently be missing from the queries, and could take any value.
    /// </summary>
    /// <exception cref="OrleansConfigurationException">A subclass lacks a registration.</exception>
    public static void RequireSubclasses(ViewRegistration[] registrations, IEnumerable<Type> grainClasses)
    {
        var counts = registrations.CountBy(static each => (each.Grain, each.IsUnique)).ToDictionary();
        foreach (var derived in grainClasses)
        {
            foreach (var ((grain, isUnique), count) in counts)
            {
                var needed = isUnique ? count : 1;
                if (derived.IsSubclassOf(grain) && counts.GetValueOrDefault((derived, isUnique)) < needed)
                {
                    throw DescribeEscape(derived, grain, isUnique);
                }
            }
        }
    }

    private static OrleansConfigurationException DescribeEscape(Type derived, Type grain, bool isUnique)
    {
        var remedy = isUnique
            ? $"has fewer unique keys, so its grains could take any value. Call AddUniqueKey for {derived.Name} too, once for each "
                + "key. Its values are then unique among its own grains"
            : $"has no view, so no query would include its grains. Call AddStateView for {derived.Name} too";
        return new(
            $"The silo cannot start, because the grain class {derived} derives from {grain}, but {remedy}. To exempt the class, "
            + "let that function return null, or derive both classes from an abstract one.");
    }
}
