[assembly: AssemblyTrait(Tier.Name, Tier.Ci)]
